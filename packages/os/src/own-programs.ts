/** Starts threads and processes that run a module of this release, also after another release was installed in its place. */
import { type ChildProcess, fork, spawn } from "node:child_process";
import { pathToFileURL } from "node:url";
import { Worker, type WorkerOptions } from "node:worker_threads";
import { type KeptRelease, keptRelease } from "./kept-release.ts";
import { importFromPack, openPack } from "./release-pack.ts";

/** The place of the pack in a child's `stdio`, after the three streams and the channel. */
const CHILD_PACK_DESCRIPTOR = 4;

export function startOwnThread(entry: URL, options: WorkerOptions): Worker {
  const kept = keptRelease();
  if (kept === undefined) return new Worker(entry, options);
  const source = starterOf(entry, kept);
  return new Worker(new URL(`data:text/javascript,${encodeURIComponent(source)}`), options);
}

/** The child has a channel for structured messages, the options of this process, and `nodeOptions`. */
export function startOwnProcess(entry: URL, nodeOptions: readonly string[]): ChildProcess {
  const kept = keptRelease();
  const execArgv = [...process.execArgv, ...nodeOptions];
  if (kept === undefined) return fork(entry, { serialization: "advanced", execArgv });
  const source = starterOf(entry, { ...kept, packDescriptor: CHILD_PACK_DESCRIPTOR });
  // A package replaces Node too, and this link leads to the one that runs.
  return spawn("/proc/self/exe", [...execArgv, "--input-type=module", "--eval", source], {
    argv0: process.execPath,
    serialization: "advanced",
    stdio: ["inherit", "inherit", "inherit", "ipc", kept.packDescriptor],
  });
}

/** Returns a module that imports `entry` from the pack. */
function starterOf(entry: URL, { lib, packDescriptor }: KeptRelease): string {
  const libUrl = JSON.stringify(pathToFileURL(`${lib}/`).href);
  const pack = `(${openPack.toString()})(${packDescriptor})`;
  return `(${importFromPack.toString()})(${pack}, ${libUrl});\nawait import(${JSON.stringify(entry.href)});`;
}
