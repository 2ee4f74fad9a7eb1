import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Slots, utf8 } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { DevicePausedError } from "../errors.ts";
import { controlFreeSpace } from "../testing/free-space.ts";
import { FileDevice } from "./file-device.ts";

const line = (n: number) => `{"time":"${n}"}\n`;

function open({ mode = undefined as number | undefined, minFreeBytes = 0 } = {}) {
  const directory = mkdtempSync(join(tmpdir(), "strongroom-file-device-"));
  const [path, clock, checked] = [join(directory, "audit.log"), new VirtualTime(), [] as string[]];
  const parts = {
    clock,
    minFreeBytes,
    slots: new Slots(1),
    ownDirectories: [directory],
    check: (real: string) => void checked.push(real),
  };
  const device = new FileDevice({ path, mode }, parts);
  onTestFinished(() => device.close().then(() => rmSync(directory, { recursive: true })));
  const write = (...numbers: number[]) =>
    device.write(
      numbers.map((n) => utf8(line(n))),
      new AbortController().signal,
    );
  return { path, clock, checked, device, write, text: () => readFileSync(path, "utf8") };
}

describe("the file of a device", () => {
  it("is created again after a move: at once on request, and otherwise at the next check", async () => {
    const { path, clock, checked, device, write, text } = open();
    await write(1, 2);
    renameSync(path, `${path}.1`);
    await write(3);
    clock.advance(60_000);
    await write(4);
    expect([readFileSync(`${path}.1`, "utf8"), text()]).toEqual([[1, 2, 3].map(line).join(""), line(4)]);
    clock.advance(60_000);
    await write(5);
    renameSync(path, `${path}.2`);
    device.reopen();
    await write(6);
    expect([text(), checked.length]).toEqual([line(6), 3]);
  });

  it.each([
    [undefined, 0o600],
    [0o640, 0o640],
  ])("with the mode %s is continued with the mode %i", async (mode, expected) => {
    const { path, write, text } = open({ mode });
    writeFileSync(path, line(1), { mode: 0o600 });
    await write(2);
    expect([text(), statSync(path).mode & 0o777]).toEqual([line(1) + line(2), expected]);
  });

  it.each([
    ["something other than audit records", (path: string) => writeFileSync(path, "#!/bin/sh\n")],
    ["ELOOP", (path: string) => symlinkSync(`${path}.target`, path)],
    ["EISDIR", (path: string) => mkdirSync(path)],
  ])("is refused with %s until the path is free", async (reason, occupy) => {
    const { path, write, text } = open();
    occupy(path);
    await expect(write(1)).rejects.toThrow(reason);
    rmSync(path, { recursive: true });
    await write(2);
    expect(text()).toBe(line(2));
  });

  it("pauses below twice min_free_bytes on the node's own disk, and resumes a quarter of it later", async () => {
    const [{ write, text }, space] = [open({ minFreeBytes: 1000 }), controlFreeSpace()];
    const errors: unknown[] = [];
    for (space.freeBytes of [2000, 1999, 2249, 2250, 2000])
      await write(space.freeBytes).catch((error: unknown) => errors.push(error));
    expect(text()).toBe([2000, 2250, 2000].map(line).join(""));
    expect(errors).toEqual(Array(2).fill(expect.any(DevicePausedError)));
  });
});
