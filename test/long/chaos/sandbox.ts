/**
 * Runs the whole test in its own namespaces (mounts, network, processes): small file systems and cut networks affect
 * nothing outside, all ports are free, and the kernel ends every process and mount with the test.
 */
import { spawn, spawnSync } from "node:child_process";

const MARK = "CHAOS_SANDBOX";
const COMMON = ["--mount", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"];

/** True inside a sandbox. */
export function isSandboxed(): boolean {
  return process.env[MARK] === "1";
}

/** A new network namespace starts without it. */
export function raiseLoopback(): void {
  run("ip", "link", "set", "lo", "up");
}

/** Runs this program again in a sandbox. Returns the exit code, or undefined if no sandbox is available. */
export async function runSandboxed(args: readonly string[]): Promise<number | undefined> {
  const kinds = process.getuid?.() === 0 ? [COMMON] : [["--user", "--map-root-user", ...COMMON]];
  const flags = kinds.find(
    (kind) => spawnSync("unshare", [...kind, "ip", "link", "set", "lo", "up"], { stdio: "ignore" }).status === 0,
  );
  if (flags === undefined) return undefined;
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1, 2), ...args];
  const child = spawn("unshare", [...flags, ...command], { stdio: "inherit", env: { ...process.env, [MARK]: "1" } });
  // A terminal's Ctrl-C reaches the processes inside directly. `unshare` ignores SIGTERM; its end is that of everything
  // inside.
  process.on("SIGINT", () => {});
  process.on("SIGTERM", () => child.kill("SIGKILL"));
  process.once("exit", () => child.kill("SIGKILL"));
  return new Promise((resolve) => {
    child.once("exit", (code, signal) => resolve(code ?? (signal === null ? 1 : 130)));
  });
}

/** Throws with the command's output. */
export function run(command: string, ...args: readonly string[]): string {
  const { status, stdout, stderr, error } = spawnSync(command, args, { encoding: "utf8" });
  if (error !== undefined || status !== 0)
    throw new Error(`${command} ${args.join(" ")}: ${error?.message ?? stderr.trim()}`);
  return stdout;
}
