/** Moves a whole benchmark into a network with nothing but loopback, where Vault may run without a relay before its ports. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readlinkSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { resolve } from "node:path";

const WRAPPER = resolve(import.meta.dirname, "../programs/loopback-only.ts");
/** Names the network in which the benchmark was started. */
const OUTER_NETWORK = "STRONGROOM_BENCH_OUTER_NETWORK";

/** True in the process that `rerunInLoopback` has started. */
export function isInLoopback(): boolean {
  const outer = process.env[OUTER_NETWORK];
  const isClosed = Object.values(networkInterfaces()).every((addresses) =>
    addresses?.every(({ internal }) => internal),
  );
  return outer !== undefined && outer !== ownNetwork() && isClosed;
}

/** Runs this process's command again in a new network, and takes over its exit code. Nothing can be installed there. */
export async function rerunInLoopback(): Promise<void> {
  if (process.env[OUTER_NETWORK] !== undefined) throw new Error("the new network has more than loopback");
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  const env = { ...process.env, [OUTER_NETWORK]: ownNetwork() };
  const child = spawn(process.execPath, [WRAPPER, "--", ...command], { stdio: "inherit", env });
  const [code] = (await once(child, "exit")) as [number | null];
  process.exitCode = code ?? 1;
}

function ownNetwork(): string {
  return readlinkSync("/proc/self/ns/net");
}
