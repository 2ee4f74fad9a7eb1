/** The decisions that need no other system to run on. `npm run long -- laptops` runs the calls of Windows. */
import { execFileSync } from "node:child_process";
import { variablesOf } from "@strongroom/variables";
import { describe, expect, it } from "vitest";

type Module = typeof import("./index.ts");

const MODULE = JSON.stringify(new URL("./index.ts", import.meta.url).href);

/** Returns the result of `ask` in a Node that reports another platform, or the message of its error. */
function on(platform: NodeJS.Platform, ask: (system: Module) => unknown): unknown {
  const script = `Object.defineProperty(process, "platform", { value: "${platform}" });
    const answer = await import(${MODULE}).then(${ask.toString()}).catch((error) => error.message);
    console.log(JSON.stringify(answer ?? null));`;
  return JSON.parse(execFileSync(process.execPath, ["--input-type=module"], { input: script, encoding: "utf8" }));
}

describe("a typed text", () => {
  it("ends at Ctrl-Z only in a console of Windows", () => {
    const read = (system: Module) =>
      Promise.all(
        [true, false].map(async (isTTY) => {
          const lines = new Blob(["first\r\n", "last\u001a\r\n", "more"]).stream();
          const chunks = [];
          for await (const chunk of system.untilEndOfInput(Object.assign(lines, { isTTY }))) chunks.push(chunk);
          return Buffer.concat(chunks).toString();
        }),
      );
    const whole = "first\r\nlast\u001a\r\nmore";
    expect(on("win32", read)).toEqual(["first\r\nlast", whole]);
    expect(on("linux", read)).toEqual([whole, whole]);
  });
});

describe("variables", () => {
  it("replace each other in any case only on Windows", () => {
    const merge = (system: Module) => system.mergeEnvironments({ KEY: "first" }, { key: "second" }, { KEY: "third" });
    expect(on("win32", merge)).toEqual({ KEY: "third" });
    expect(on("darwin", merge)).toEqual({ KEY: "third", key: "second" });
  });

  it("cannot come from two keys that name the same one", () => {
    const keyOf = (name: string): string => name.toUpperCase();
    expect(() => variablesOf({ key: "a", KEY: "b" }, { keyOf })).toThrow('"key" and "KEY" both become');
  });

  it("load code in any case only on Windows", () => {
    const refused = (system: Module) =>
      ["Path", "node_options", "ComSpec", "PATHEXT", "password"].filter((name) => system.loadsCodeHere(name, "x"));
    expect(on("win32", refused)).toEqual(["Path", "node_options", "ComSpec", "PATHEXT"]);
    expect(on("linux", refused)).toEqual([]);
  });

  it("are set by a line in which the value stays text", () => {
    const line = (system: Module) => system.variableLine("A", "it's $x \u2019");
    expect(on("win32", line)).toBe("$env:A = 'it''s $x \u2019\u2019'");
    expect(on("darwin", line)).toBe("export A='it'\\''s $x \u2019'");
  });
});

describe("signals on Windows", () => {
  it("are not sent, because they would kill the process", () => {
    expect(on("win32", (system) => system.sendSignal(process.pid, "SIGWINCH"))).toContain("does not work on Windows");
  });

  it("include Ctrl-Break as SIGINT, until the handler is disposed of", () => {
    const handled = on("win32", (system) => {
      const signals: string[] = [];
      const handler = system.onSignals(["SIGINT"], (signal) => signals.push(signal));
      process.emit("SIGBREAK", "SIGBREAK");
      handler[Symbol.dispose]();
      process.emit("SIGBREAK", "SIGBREAK");
      return signals;
    });
    expect(handled).toEqual(["SIGINT"]);
  });
});
