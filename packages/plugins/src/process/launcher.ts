/**
 * Starts a program so that the kernel kills it when the starting thread ends, however that ends. Only a process itself can
 * ask for that, so a few lines of Node do, and then replace themselves with the program.
 */
import type { ChildProcess } from "node:child_process";
import { symlinkSync } from "node:fs";
import { basename, join } from "node:path";
import { type ProcessTree, startTree } from "@strongroom/os/programs";
import { present } from "@strongroom/runtime";

export interface Launch {
  /** The program's name for itself. */
  readonly path: string;
  /** The open file that runs, whatever `path` leads to by then. */
  readonly descriptor: number;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** A private folder. */
  readonly folder: string;
}

/**
 * The launcher prints an empty line once it is tied, and only then gets its orders: a thread that has ended earlier sends
 * none. They come through a pipe, so that they are in no list of processes, and no variable of the plugin affects Node.
 * A script's interpreter opens descriptor 3 again, so `fcntl` keeps it open.
 */
const LAUNCHER = `
const [PR_SET_PDEATHSIG, SIGKILL, F_SETFD] = [1, 9n, 2];
const call = { arguments: ["i32", "u64", "u64"], return: "i32" };
const { prctl, fcntl } = require("node:ffi").dlopen(null, { prctl: call, fcntl: call }).functions;
const { readFileSync, writeSync } = require("node:fs");
if (prctl(PR_SET_PDEATHSIG, SIGKILL, 0n) !== 0) throw new Error("prctl has failed");
fcntl(3, BigInt(F_SETFD), 0n);
writeSync(1, "\\n");
try {
  process.execve(...JSON.parse(readFileSync(0, "utf8")));
} catch (error) {
  writeSync(2, "the file cannot be run (" + error.code + "): is it a program for this system?");
  process.exit(126);
}`;

/** The program gets a process group of its own. Throws errors of the file system and of `spawn`. */
export function launch({ path, descriptor, args, env, folder }: Launch): ProcessTree {
  // Lists of processes show the last part of the path that was executed.
  const link = join(folder, basename(path));
  symlinkSync("/proc/self/fd/3", link);
  // A package replaces Node too, and this link leads to the one that runs.
  const tree = startTree(["/proc/self/exe", "--no-warnings", "--input-type=commonjs", "--eval", LAUNCHER], {
    env: {},
    stdio: ["pipe", "pipe", "pipe", descriptor],
  });
  sendWhenTied(tree.child, JSON.stringify([link, [path, ...args], env]));
  return tree;
}

function sendWhenTied({ stdin, stdout, pid }: ChildProcess, orders: string): void {
  // Node reports a failed `spawn` by an event.
  if (pid === undefined) return;
  const input = present(stdin, "the launcher has a pipe for its input");
  // A launcher that has ended is reported by its exit.
  input.on("error", () => {});
  stdout?.once("data", () => input.end(orders));
}
