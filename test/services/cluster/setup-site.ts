/** Folders of this machine that `strongroom setup -dir` takes for machines. */
import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NodeProcess, type Result, type RunOptions, run } from "@strongroom/cli/testing";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { eventually } from "@strongroom/runtime/testing";
import { afterAll, vi } from "vitest";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { filesWith } from "../live-files.ts";

export const PASSWORD = "Ana's long password";

/** Call at the top of a test file. Its servers are stopped after the last test. */
export function setupSite() {
  const root = mkdtempSync(join(tmpdir(), "strongroom-setup-"));
  const at = (...names: string[]): string => join(root, ...names);
  const stop = async (machine: string): Promise<void> => {
    const file = at(machine, "log/server.pid");
    const pid = existsSync(file) ? Number(readFileSync(file, "utf8")) : undefined;
    const isRunning = (): boolean =>
      existsSync(`/proc/${pid}/cwd`) && readFileSync(`/proc/${pid}/cmdline`, "utf8").includes(root);
    if (pid === undefined || !isRunning()) return;
    process.kill(pid, "SIGKILL");
    await eventually(() => {
      // A process loses its command line before it releases its locks.
      const status = existsSync(`/proc/${pid}`) ? readFileSync(`/proc/${pid}/status`, "utf8") : undefined;
      if (status !== undefined && !(status.includes("State:\tZ") && status.includes("Threads:\t1\n")))
        throw new Error("the server still runs");
    });
  };
  // A server starts faster from the bundle.
  const start = NodeProcess.start.bind(NodeProcess);
  const spy = vi.spyOn(NodeProcess, "start");
  spy.mockImplementation((plan, options) => start(plan, { ...options, launcher: STRONGROOM }));
  afterAll(async () => {
    spy.mockRestore();
    for (const machine of readdirSync(root)) await stop(machine);
    rmSync(root, { recursive: true, force: true });
  });
  return {
    at,
    stop,
    /** Runs the command as a process, which can start a server. `input` has its lines. */
    setUp: (machine: string, flags: string, ...input: string[]): Promise<Result> =>
      new Promise((resolve) => {
        const args = [STRONGROOM, "setup", `-dir=${at(machine)}`, ...flags.split(" ").filter(Boolean)];
        const child = execFile(process.execPath, args, { env: { ...CHILD_ENVIRONMENT, HOME: root } }, (_, out, err) =>
          resolve({ code: child.exitCode ?? -1, out, err }),
        );
        child.stdin?.on("error", () => undefined).end(input.join("\n"));
      }),
    /** Runs the command in this process, with a scripted terminal. */
    setUpHere: (machine: string, flags: string, options: RunOptions = {}): Promise<Result> =>
      run(["setup", `-dir=${at(machine)}`, ...flags.split(" ").filter(Boolean)], options),
    filesWith: (texts: readonly string[]): string[] => filesWith(root, texts),
  };
}

export const sharesIn = (out: string): string[] => out.match(/(?<=^(?:Unseal|Recovery) Key \d[^:]*: )\S+/gm) ?? [];

/** Logs in as the command's output says. Returns a function that runs commands with that login. */
export async function clientOf(
  out: string,
  name = "ana",
): Promise<(line: string, options?: RunOptions) => Promise<Result>> {
  const environment = Object.fromEntries(
    [...out.matchAll(/export (\w+)=(\S+)/g)].map(([, key, value]) => [key, value]),
  );
  if (environment["VAULT_ADDR"] === undefined) throw new Error("the set-up has printed no address");
  const login = await run(["login", "-token-only", "-method=userpass", `username=${name}`], {
    environment,
    typed: PASSWORD,
  });
  if (login.code !== 0) throw new Error(login.err);
  return (line, options) =>
    run(line.split(" "), { ...options, environment: { ...environment, VAULT_TOKEN: login.out.trim() } });
}
