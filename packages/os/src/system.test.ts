/** The decisions that need no other system to run on. `npm run long -- laptops` runs the calls of Windows. */
import { execFileSync } from "node:child_process";
import { variablesOf } from "@strongroom/variables";
import { describe, expect, it } from "vitest";
import { losesQuotes } from "./windows-shells.ts";

type Module = typeof import("./index.ts");

const MODULE = JSON.stringify(new URL("./index.ts", import.meta.url).href);

/** Returns the result of `ask` in a Node that reports another platform, or the message of its error. */
function on<Given>(platform: NodeJS.Platform, ask: (system: Module, given: Given) => unknown, given?: Given): unknown {
  const script = `Object.defineProperty(process, "platform", { value: "${platform}" });
    const ask = (system) => (${ask.toString()})(system, ${JSON.stringify(given)});
    const answer = await import(${MODULE}).then(ask).catch((error) => error.message);
    console.log(JSON.stringify(answer ?? null));`;
  return JSON.parse(
    execFileSync(process.execPath, ["--conditions=source", "--input-type=module"], { input: script, encoding: "utf8" }),
  );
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
    expect(on("win32", line)).toBe('$env:A = "it\'s `$x $([char]8217)"');
    expect(on("darwin", line)).toBe("export A='it'\\''s $x \u2019'");
  });
});

describe("a value from Git Bash", () => {
  /** What arrives, by what was typed. */
  const REWRITTEN = Object.values({
    "/api/v1": "C:/Program Files/Git/api/v1",
    "/q/8Zk=": "Q:/8Zk=",
    "/tmp/a": "C:/Users/ann/AppData/Local/Temp/a",
    "a=/b": "a=C:/Program Files/Git/b",
    "host:/srv": String.raw`host;C:\Program Files\Git\srv`,
    "//8Zk=": "/8Zk=",
    "/dev/null": "nul",
  });
  const values = [...REWRITTEN, "https://a.example/b", "file:///C:/a", "a/b+c=", String.raw`C:\Users\ann`];
  const MSYSTEM = "MINGW64";
  const suspects = (platform: NodeJS.Platform, ...environments: readonly Record<string, string>[]) =>
    on(
      platform,
      (system, given) =>
        given.environments.map((each) =>
          given.values.filter((value) => system.mayBeRewritten(each, { name: "base", value })),
        ),
      { environments, values },
    );

  it("is suspect in each form that the conversion of paths gives", () => {
    expect(suspects("win32", { MSYSTEM }, { MSYSTEM, MSYS2_ARG_CONV_EXCL: "other=;" })).toEqual([REWRITTEN, REWRITTEN]);
  });

  it("is trusted if the conversion is off, and in other shells", () => {
    const off = [{ MSYS2_ARG_CONV_EXCL: "*" }, { MSYS2_ARG_CONV_EXCL: "a=;base=" }, { MSYS_NO_PATHCONV: "1" }];
    expect(suspects("win32", {}, ...off.map((each) => ({ MSYSTEM, ...each })))).toEqual([[], [], [], []]);
    expect(suspects("linux", { MSYSTEM })).toEqual([[]]);
  });
});

describe("quotes in a command line of Windows", () => {
  it.each([
    ['a={"b":"c"}', "{b:c}"],
    ['a=pass"word', "password"],
    ['a=password"', "password"],
    ['"a=say "hi" now"', "say hi now"],
    [String.raw`"a=my folder\"`, 'my folder"'],
  ])("are lost from %s, which arrives as %s", (word, value) => {
    expect(losesQuotes(`"C:\\Program Files\\strongroom.exe" write p ${word}`, { name: "a", value })).toBe(true);
  });

  it.each([
    ["a=plain", "plain"],
    ['"a=b c"', "b c"],
    ['a="b c"', "b c"],
    ['a=""', ""],
    [String.raw`a={\"b\":1}`, '{"b":1}'],
    ['"a=say ""hi"""', 'say "hi"'],
    [String.raw`"a=my folder\\"`, "my folder\\"],
  ])("are as meant in %s, which arrives as %s", (word, value) => {
    expect(losesQuotes(`strongroom.exe write p ${word} "-field=x y"`, { name: "a", value })).toBe(false);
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
