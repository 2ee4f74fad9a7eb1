/** The cache of installed services, with an installer that only writes a file. */
import { spawnSync } from "node:child_process";
import { chmodSync, existsSync, mkdtempSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

const SCRIPT = `
umask 077
. "$LIB"
cache=$dir/cache
install_server() {
  echo installing
  mkdir -p "$cache/server/bin"
  install -m 700 /dev/null "$cache/server/bin/server"
  eval "$THEN"
}
cached server bin/server install_server
`;
const PATHS = ["cache", "cache/server", "cache/server/bin", "cache/server/bin/server"];

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "strongroom-services-"));
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Runs the script. Its installer ends with the shell commands `then`. */
function install(then = "") {
  const env = {
    PATH: process.env["PATH"],
    HOME: folder,
    LIB: join(import.meta.dirname, "../../programs/lib.sh"),
    THEN: then,
  };
  const { status, stderr } = spawnSync("bash", ["-c", SCRIPT, "test", folder, "0"], { env, encoding: "utf8" });
  return { succeeded: status === 0, installed: stderr.includes("installing") };
}

const modes = () => PATHS.map((path) => (statSync(join(folder, path)).mode & 0o777).toString(8));

describe("the cache of services", () => {
  it("lets every user run a program that was installed under a private umask", () => {
    expect(install()).toEqual({ succeeded: true, installed: true });
    expect(modes()).toEqual(PATHS.map(() => "755"));
  });

  it("repairs the modes of a program without installing it again", () => {
    install();
    for (const path of PATHS) chmodSync(join(folder, path), 0o700);
    expect(install()).toEqual({ succeeded: true, installed: false });
    expect(modes()).toEqual(PATHS.map(() => "755"));
  });

  it.each(["false; true", "kill -KILL $BASHPID"])("starts again from nothing after the installer ran `%s`", (end) => {
    expect(install(`touch "$cache/server/partial"; ${end}`).succeeded).toBe(false);
    expect(install()).toEqual({ succeeded: true, installed: true });
    expect(existsSync(join(folder, "cache/server/partial"))).toBe(false);
  });
});
