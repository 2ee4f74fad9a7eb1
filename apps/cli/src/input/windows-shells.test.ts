/** The real command in a Node that reports Windows, with what Git Bash and PowerShell 5 give it. */
import { execFile } from "node:child_process";
import { resolve } from "node:path";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { afterAll, beforeAll, beforeEach, describe, expect, it } from "vitest";
import { type Harness, type Result, startHarness } from "../testing/harness.ts";

const LAUNCHER = resolve(import.meta.dirname, "../../bin/strongroom.js");
/** Answers the calls of kernel32 from two variables. */
const AS_WINDOWS = `Object.defineProperty(process, "platform", { value: "win32" });
  const { COMMAND_LINE = "", CODE_PAGE = "850" } = process.env;
  const kernel = {
    GetCommandLineW: () => Buffer.from(COMMAND_LINE, "utf16le"),
    lstrlenW: (line) => line.length / 2,
    GetConsoleOutputCP: () => Number(CODE_PAGE),
  };
  const ffi = { dlopen: () => ({ lib: { getFunctions: () => kernel } }), toBuffer: (line, bytes) => line.subarray(0, bytes) };
  const { getBuiltinModule } = process;
  process.getBuiltinModule = (name) => (name === "node:ffi" ? ffi : getBuiltinModule(name));`;
const GIT_BASH = { MSYSTEM: "MINGW64" };
const DATA = { greeting: "Grüße 😀" };

let harness: Harness;
beforeAll(async () => {
  harness = await startHarness({
    "PUT /v1/p": [204],
    "GET /v1/sys/internal/ui/mounts/kv/app": [200, { data: { path: "kv/", type: "kv", options: { version: "1" } } }],
    "GET /v1/kv/app": [200, { data: DATA }],
  });
});
afterAll(() => harness.close());
beforeEach(() => {
  harness.seen.length = 0;
});

function onWindows(args: readonly string[], variables: Record<string, string> = {}, input = ""): Promise<Result> {
  const flags = ["--conditions=source", `--import=data:text/javascript,${encodeURIComponent(AS_WINDOWS)}`];
  const env = { ...CHILD_ENVIRONMENT, VAULT_ADDR: harness.address, VAULT_TOKEN: "hvs.test", ...variables };
  return new Promise((done) => {
    const child = execFile(process.execPath, [...flags, "--", LAUNCHER, ...args], { env }, (error, out, err) =>
      done({ code: Number(error?.code ?? 0), out, err }),
    );
    child.stdin?.end(input);
  });
}

describe("in Git Bash", () => {
  it("a rewritten value is refused, unless the conversion is off", async () => {
    const args = ["write", "p", "base=C:/Program Files/Git/api/v1"];
    const { code, err } = await onWindows(args, GIT_BASH);
    expect([code, err, harness.seen]).toEqual([1, expect.stringContaining("MSYS2_ARG_CONV_EXCL"), []]);
    expect(err).not.toContain("api/v1");
    expect((await onWindows(args, { ...GIT_BASH, MSYS2_ARG_CONV_EXCL: "*" })).code).toBe(0);
  });

  it("a rewritten text of a flag is refused, and a rewritten file is looked for", async () => {
    const args = ["kv", "metadata", "put", "-custom-metadata=base=C:/Program Files/Git/api", "kv/app"];
    expect((await onWindows(args, GIT_BASH)).err).toContain("the value of -custom-metadata=base.");
    expect((await onWindows(["write", "p", "a=@C:/Users/ann/missing"], GIT_BASH)).err).toContain("ENOENT");
  });
});

describe("in PowerShell 5", () => {
  const get = (flags: readonly string[], variables = {}) => onWindows(["kv", "get", ...flags, "kv/app"], variables);

  it("a value that has lost its quotes is refused", async () => {
    const { code, err } = await onWindows(["write", "p", "a={b:1}"], { COMMAND_LINE: 'strongroom write p a={"b":1}' });
    expect([code, err, harness.seen]).toEqual([1, expect.stringContaining("lost its quotes"), []]);
  });

  it("a pipe whose characters may have become question marks causes a warning", async () => {
    const errorOf = async (input: string) => (await onWindows(["write", "p", "-"], {}, input)).err;
    expect(await errorOf("GREETING=Gr??e\r\n")).toContain("turned all but ASCII into ?");
    expect(await errorOf("GREETING=Grüße?\r\n")).toBe("");
  });

  it.each([[["-format=json", "-field=data"]], [["-field=data"]]])("JSON of %j is ASCII", async (flags) => {
    const { out, err } = await get(flags);
    expect([JSON.parse(out), /\P{ASCII}/u.test(out), err]).toEqual([DATA, false, ""]);
  });

  it("other output causes a warning, unless it is ASCII or the console reads UTF-8", async () => {
    const field = ["-field=greeting"];
    expect(await get(field)).toMatchObject({ out: DATA.greeting, err: expect.stringContaining("code page 850") });
    expect(await get(field, { CODE_PAGE: "65001" })).toMatchObject({ out: DATA.greeting, err: "" });
    expect(await get(["-format=powershell"])).toMatchObject({ out: expect.stringContaining("$env:greeting"), err: "" });
  });
});
