import { execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

const LAUNCHER = fileURLToPath(new URL("../bin/strongroom.js", import.meta.url));

let home: string;
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), "strongroom-launcher-"));
});
afterEach(() => rmSync(home, { recursive: true }));

function launch(args: readonly string[], environment: NodeJS.ProcessEnv = {}) {
  return new Promise<{ code: unknown; pid: number | undefined; out: string }>((resolve) => {
    const env = { PATH: process.env["PATH"] ?? "", HOME: home, ...environment };
    const child = execFile(process.execPath, [LAUNCHER, ...args], { env }, (error, out) => {
      resolve({ code: error === null ? 0 : error.code, pid: child.pid, out });
    });
  });
}

/** Runs the command `version` in a Node that reports another version. */
function launchAs(version: string) {
  const disguise = `Object.defineProperty(process.versions, "node", { value: "${version}" });`;
  const flags = ["--conditions=source", `--import=data:text/javascript,${encodeURIComponent(disguise)}`];
  const env = { ...CHILD_ENVIRONMENT, HOME: home };
  return spawnSync(process.execPath, [...flags, LAUNCHER, "version"], { env, encoding: "utf8" });
}

describe("the launcher", () => {
  it("runs the command and returns its exit code", async () => {
    const cached = (...args: string[]) => launch(args, CHILD_ENVIRONMENT);
    expect(await cached("version")).toMatchObject({ code: 0, out: expect.stringMatching(/^Strongroom v/) });
    expect(await cached("no-such-command")).toMatchObject({ code: 1 });
    expect(await cached("server", "-help")).toMatchObject({ code: 0, out: expect.stringContaining("-config") });
  });

  it.each([
    ["write", "-address=http://127.0.0.1:1", "secret/app", "password=hunter2", "key=-"],
    ["server", "-dev", "-dev-listen-address=127.0.0.1:0", "-dev-no-store-token", "-dev-root-token-id=hunter2"],
  ])("takes the arguments of %s out of the list of processes", async (...args) => {
    // Its standard input stays open, so the write waits.
    const child = spawn(process.execPath, [LAUNCHER, ...args], { env: { HOME: home } });
    const closed = once(child, "close");
    try {
      const shown = () => readFileSync(`/proc/${child.pid}/cmdline`, "utf8").replaceAll("\0", "");
      await expect.poll(shown, { timeout: 10_000 }).toBe(`strongroom ${args[0]}`);
    } finally {
      child.kill("SIGKILL");
      await closed;
    }
  });

  it("caches compiled code only where no other user can write", async () => {
    await launch(["version"]);
    const directory = join(home, ".cache", "strongroom", "compiled");
    expect(statSync(directory).mode & 0o777).toBe(0o700);
    expect(readdirSync(directory).length).toBe(1);
  });

  it("caches nothing where other users can write", async () => {
    const directory = join(home, "cache", "strongroom", "compiled");
    mkdirSync(directory, { recursive: true });
    chmodSync(directory, 0o777);
    expect((await launch(["version"], { XDG_CACHE_HOME: join(home, "cache") })).code).toBe(0);
    expect(readdirSync(directory)).toEqual([]);
  });

  it("ends silently when its output is closed", async () => {
    const child = spawn(process.execPath, [LAUNCHER, "help"], { stdio: ["ignore", "pipe", "pipe"] });
    child.stdout.destroy();
    let said = "";
    child.stderr.on("data", (chunk: Buffer) => {
      said += chunk.toString();
    });
    const code = await new Promise((resolve) => child.on("close", resolve));
    expect([code, said]).toEqual([141, ""]);
  });

  it.each(["24.11.0", "26.9.1"])("says in one sentence that Node %s is too old", (version) => {
    const { status, stderr } = launchAs(version);
    expect([status, stderr]).toEqual([
      1,
      `Strongroom needs Node 26.10 or newer, and this is Node ${version}: upgrade Node, or install Strongroom's archive, which has its own.\n`,
    ]);
  });

  it.each(["26.10.0", "27.0.0"])("accepts Node %s", (version) => {
    expect(launchAs(version)).toMatchObject({ status: 0, stdout: expect.stringMatching(/^Strongroom v/) });
  });

  it("works without a home directory", async () => {
    expect((await launch(["version"], { HOME: "/dev/null" })).code).toBe(0);
  });
});
