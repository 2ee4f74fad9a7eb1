/** The files of `bin`, in an installation whose bundle only prints how it was started. */
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";

const ARGUMENTS = ["run", "--env-file=missing", "a b", ""];
let folder = "";
const installed = (path: string): string => join(folder, "a package", path);

beforeEach(() => {
  folder = realpathSync(mkdtempSync(join(tmpdir(), "launchers-")));
  cpSync(join(import.meta.dirname, "../../bin"), installed("bin"), { recursive: true });
  mkdirSync(installed("lib/bin"), { recursive: true });
  writeFileSync(installed("package.json"), '{"type":"module"}');
  writeFileSync(installed("lib/bin/strongroom.js"), "console.log(JSON.stringify(process.argv.slice(1)));");
  return () => rmSync(folder, { recursive: true });
});

function started(command: string): unknown {
  const env = { PATH: `${dirname(process.execPath)}:/usr/bin:/bin` };
  return JSON.parse(execFileSync(command, ARGUMENTS, { cwd: folder, env, encoding: "utf8" }));
}

function install(manager: string): string {
  execFileSync(process.execPath, [installed("bin/npm-install.js")], {
    env: { npm_config_user_agent: `${manager}/11` },
  });
  return realpathSync(installed("bin/npm-command.js"));
}

describe("the launcher", () => {
  it("finds its installation through relative and absolute links, and a linked folder", () => {
    mkdirSync(join(folder, "usr/bin"), { recursive: true });
    symlinkSync("usr/bin", join(folder, "bin"));
    symlinkSync("../../a package/bin/strongroom", join(folder, "usr/bin/strongroom"));
    symlinkSync(join(folder, "bin/strongroom"), join(folder, "link"));
    expect(started("./link")).toEqual([installed("lib/bin/strongroom.js"), ...ARGUMENTS]);
  });
});

describe("the command of the npm package", () => {
  it("works without the install script", () => {
    expect(started(installed("bin/npm-command.js"))).toEqual([installed("bin/npm-command.js"), ...ARGUMENTS]);
  });

  it("becomes the launcher when npm installs it, also a second time", () => {
    expect([install("npm"), install("npm")]).toEqual([installed("bin/strongroom"), installed("bin/strongroom")]);
    expect(started(installed("bin/npm-command.js"))).toEqual([installed("lib/bin/strongroom.js"), ...ARGUMENTS]);
  });

  it("stays JavaScript for another package manager, and in a clone", () => {
    expect(install("pnpm")).toBe(installed("bin/npm-command.js"));
    mkdirSync(installed("apps/cli"), { recursive: true });
    expect(install("npm")).toBe(installed("bin/npm-command.js"));
  });
});
