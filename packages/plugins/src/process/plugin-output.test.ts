import { EventEmitter } from "node:events";
import type { Readable } from "node:stream";
import { type LogFields, silentLogger } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it, vi } from "vitest";
import { KnownSecrets } from "./known-secrets.ts";
import { PluginOutput } from "./plugin-output.ts";

function newOutput() {
  const time = new VirtualTime();
  const logged: string[] = [];
  const at = (level: string) => (message: string, fields?: LogFields) =>
    void logged.push(`${level} ${String(fields?.["output"] ?? message)}`);
  const logger = { ...silentLogger, debug: at("debug"), info: at("info"), warn: at("warn"), error: at("error") };
  const secrets = new KnownSecrets(time);
  secrets.add("sesame-123");
  const droppedLines = { add: vi.fn() };
  const stream = Object.assign(new EventEmitter(), { pause: vi.fn(), resume: vi.fn() });
  const output = new PluginOutput({ clock: time, timers: time, logger, secrets, droppedLines });
  output.drain(stream as unknown as Readable, (text: string) => Buffer.from(text));
  return { time, logged, droppedLines, stream, print: (text: string) => stream.emit("data", text) };
}

describe("PluginOutput", () => {
  it("logs a record at its level, and a secret in two pieces as hidden", () => {
    const { print, logged } = newOutput();
    print('{"@level":"warn","@message":"refused","password":"sesa');
    print('me-123"}\npanic: \u001b[2Jsesame-123\n');
    expect(logged).toEqual(["warn refused password=[redacted]", "error panic: [2J[redacted]"]);
  });

  it("drops a line that is too long as a whole", () => {
    const { print, logged, droppedLines } = newOutput();
    print(`${"x".repeat(100_000)}sesa`);
    print("me-123\nnext\n");
    expect(logged).toEqual(["info next"]);
    expect(droppedLines.add).toHaveBeenCalledOnce();
  });

  it("limits a flood, reads it with rests, and logs again later", () => {
    const { print, logged, stream, time } = newOutput();
    print("flood\n".repeat(10_000));
    expect(logged).toHaveLength(201);
    expect(logged.at(-1)).toContain("logs too much");
    expect(stream.pause).toHaveBeenCalledOnce();
    time.advance(10_000);
    expect(stream.resume).toHaveBeenCalledOnce();
    print("calm\n");
    expect(logged.at(-1)).toBe("info calm");
  });

  it("lets no flood of lines for debugging displace an error", () => {
    const { print, logged } = newOutput();
    print(`${'{"@level":"trace","@message":"step"}\n'.repeat(1000)}{"@level":"error","@message":"broken"}\n`);
    expect(logged.at(-1)).toBe("error broken");
  });
});
