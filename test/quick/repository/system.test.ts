/** Keeps what differs between Linux, macOS and Windows in `packages/os/src`, for all code that runs on a laptop. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { portablePath } from "@strongroom/os";
import { describe, expect, it } from "vitest";

const ROOT = join(import.meta.dirname, "../../..");
const CLIENT = [
  "apps/{cli,agent}/src/**/*.ts",
  "packages/{client,delivery,json,leaks,os,runtime,template,transfer,variables,workflows}/src/**/*.ts",
];
/** The module itself, tests, and the two commands that start real servers and so refuse other systems. */
const EXEMPT = /^packages\/os\/src\/|\.test\.ts$|\/testing\/|^apps\/cli\/src\/(?:setup|demo)\//;

const USES: Readonly<Record<string, RegExp>> = {
  "a file of the kernel": /\/proc\b|\/dev\/(?:tty|shm|fd|std)/,
  "a shell": /["'!]\/(?:usr\/)?bin\/|\(\s*["'](?:sh|bash|cmd)["']|\bshell: true/,
  "a signal": /\bprocess\.(?:kill|execve)\b|\bprocess\.(?:on|once|off)\((?!"[a-z])|\bconstants\.signals\b|\.kill\([^)]/,
  "a user ID": /\bget(?:e?[ug]id|groups)\b|\b[fl]?chown(?:Sync)?\(/,
  "a file mode": /\b0o[0-7]+\b|\b[fl]?chmod(?:Sync)?\(|\bumask\(/,
  "the platform": /\bprocess\.platform\b|\bplatform\(\)/,
};

/** The header of a tar archive has a mode on every system. */
const ALLOWED = ["packages/runtime/src/tar.ts: a file mode"];

function usesIn(source: string): readonly string[] {
  const code = source.split("\n").filter((line) => !/^\s*(?:\/\/|\/?\*)/.test(line));
  return Object.entries(USES).flatMap(([name, form]) => (code.some((line) => form.test(line)) ? name : []));
}

describe("the code of clients", () => {
  it("leaves the system to one module", () => {
    const files = globSync(CLIENT, { cwd: ROOT }).map(portablePath);
    expect(files).toContain("apps/cli/src/run/run-program.ts");
    const found = files
      .filter((file) => !EXEMPT.test(file))
      .flatMap((file) => usesIn(readFileSync(join(ROOT, file), "utf8")).map((use) => `${file}: ${use}`));
    expect(found).toEqual(ALLOWED);
  });

  it.each([
    ['readFileSync("/proc/self/stat")', "a file of the kernel"],
    ['openSync("/dev/tty")', "a file of the kernel"],
    ['["/bin/sh", "-c", line]', "a shell"],
    ['spawn("sh", args)', "a shell"],
    ["process.on(signal, stop)", "a signal"],
    ['process.once("SIGINT", stop)', "a signal"],
    ['child.kill("SIGHUP")', "a signal"],
    ["process.geteuid?.() === 0", "a user ID"],
    ["writeFileSync(path, text, { mode: 0o600 })", "a file mode"],
    ['process.platform === "darwin"', "the platform"],
  ])("cannot contain %s", (line, use) => {
    expect(usesIn(line)).toEqual([use]);
  });
});
