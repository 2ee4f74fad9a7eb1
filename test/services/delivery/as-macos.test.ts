/**
 * Runs the branch for macOS of the system's module on Linux: Node reports `darwin`, and `/proc` and `/dev/shm` are empty.
 * Only `ps` still sees the processes, as it does on macOS.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { runningProcesses } from "@strongroom/os/programs";
import { shellQuoted } from "@strongroom/runtime";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { DevServer } from "../dev-process.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";

const SOON = { timeout: 60_000 };
const home = mkdtempSync(join(tmpdir(), "strongroom-as-macos-"));
const PS = `#!/bin/sh
exec /usr/bin/unshare --mount /bin/sh -c '/bin/mount --rbind ${home}/proc /proc && exec ${home}/bin/ps "$@"' ps "$@"
`;
const HIDE = `mount --rbind /proc proc && mount --bind ps /bin/ps && mount -t tmpfs none /dev/shm && mount -t tmpfs none /proc
exec "$@"`;
/** A variable outlasts the launcher's restart of Node. LevelDB must still load its binding for Linux. */
const AS_DARWIN = { NODE_OPTIONS: `--require=${home}/darwin.cjs`, npm_config_platform: "linux" };
const NODE = [process.execPath, "--conditions=source"];
let server: DevServer;

beforeAll(async () => {
  for (const folder of ["proc", "bin", "tmp"]) mkdirSync(join(home, folder));
  writeFileSync(join(home, "bin/ps"), readFileSync("/bin/ps"), { mode: 0o755 });
  writeFileSync(join(home, "ps"), PS, { mode: 0o755 });
  writeFileSync(join(home, "darwin.cjs"), 'Object.defineProperty(process, "platform", { value: "darwin" });');
  server = await DevServer.start(home);
  await server.ask("POST", "secret/data/app", { data: { password: "first-password" } });
});
afterAll(async () => {
  await server.close();
  rmSync(home, { recursive: true });
});

function hidden(command: readonly string[], input: string | Uint8Array = "") {
  const env = { ...CHILD_ENVIRONMENT, ...AS_DARWIN, HOME: home, TMPDIR: join(home, "tmp"), VAULT_ADDR: server.address };
  const child = spawn("unshare", ["--map-root-user", "--mount", "sh", "-ec", HIDE, "sh", ...command], {
    cwd: home,
    env,
  });
  onTestFinished(() => void child.kill("SIGKILL"));
  let text = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk: Buffer) => (text += chunk.toString()));
  child.stdin.end(input);
  return { child, text: () => text, ended: once(child, "close").then(([code]) => ({ code, text })) };
}

const strongroom = (args: readonly string[], input?: string | Uint8Array) =>
  hidden([...NODE, STRONGROOM, ...args], input);
const isRunning = (id: number): boolean => runningProcesses()?.some((each) => each.id === id) === true;

describe("the branch for macOS", { timeout: 180_000 }, () => {
  it("stores the token for its user alone", async () => {
    expect(await strongroom(["login"], "root\n").ended).toMatchObject({ code: 0 });
    expect(statSync(join(home, ".vault-token")).mode & 0o777).toBe(0o600);
  });

  it("masks the output, and returns the exit code", async () => {
    const script = "ls -A /proc; echo $password; exit 7";
    const run = strongroom(["run", "-mask", "secret/app", "--", "sh", "-c", script]);
    expect(await run.ended).toEqual({ code: 7, text: "***\n" });
  });

  it("ends the whole tree in a restart and at SIGTERM, and removes the files", async () => {
    const script = 'sleep 170 & echo "started $! $password_FILE"; wait';
    const run = strongroom(["run", "-files", "-on-change=restart", "secret/app", "--", "sh", "-c", script]);
    const starts = () => [...run.text().matchAll(/^started (\d+) (.+)$/gm)];
    const running = () => starts().map(([, id]) => isRunning(Number(id)));
    await expect.poll(running, SOON).toEqual([true]);
    const file = starts()[0]?.[2] ?? "";
    expect(dirname(dirname(file))).toBe(join(home, "tmp"));
    expect([dirname(file), file].map((path) => statSync(path).mode & 0o777)).toEqual([0o700, 0o600]);
    await server.ask("POST", "secret/data/app", { data: { password: "second-password" } });
    await expect.poll(running, SOON).toEqual([false, true]);
    expect(readFileSync(file, "utf8")).toBe("second-password");
    run.child.kill("SIGTERM");
    await run.ended;
    expect([running(), existsSync(dirname(file))]).toEqual([[false, false], false]);
  });

  it("refuses two files whose names differ only in case", async () => {
    await server.ask("POST", "secret/data/twins", { data: { key: "a", KEY: "b" } });
    const { code, text } = await strongroom(["run", "-files", "secret/twins", "--", "true"]).ended;
    expect([code, text]).toEqual([1, expect.stringContaining("would be the same file")]);
  });

  it("tells whether it has a terminal", async () => {
    const module = JSON.stringify(import.meta.resolve("@strongroom/os/programs"));
    const ask = [...NODE, "-e", `import(${module}).then((system) => console.log(system.terminalState()))`];
    const atTerminal = await hidden(["script", "-qec", ask.map(shellQuoted).join(" "), "/dev/null"]).ended;
    expect(atTerminal.text.trim()).toBe("foreground");
    expect((await hidden(["setsid", "--wait", ...ask]).ended).text.trim()).toBe("none");
  });

  it("reads a pipe twice", async () => {
    const snapshot = await fetch(`${server.address}/v1/sys/storage/raft/snapshot`, {
      headers: { "X-Vault-Token": "root" },
    });
    const load = strongroom(["operator", "raft", "snapshot", "load", "-"], await snapshot.bytes());
    expect(await load.ended).toEqual({ code: 0, text: expect.stringContaining("snapshot_id") });
  });

  it.each(["server -config=node.hcl", "setup -dir=node", "kubernetes csi -endpoint=csi.sock"])(
    "refuses %s in one line",
    async (line) => {
      const { code, text } = await strongroom(line.split(" ")).ended;
      expect([code, text]).toEqual([1, expect.stringMatching(/^.+ runs only on Linux\..*\n$/)]);
    },
  );
});
