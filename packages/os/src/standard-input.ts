/** Tells what the standard input of `leaks scan` is meant for. A command inherits it, so a pipe is not always its own. */
import { constants, fstatSync, readFileSync, readlinkSync } from "node:fs";
import { basename } from "node:path";
import { SYSTEM } from "./name.ts";

/** The flag of a process that was forked and has executed no program, such as a subshell, in proc(5). */
const FORKED_ONLY = 0x40;
/** Node's `isFIFO` is always false on Windows. */
const PIPE_TYPE = 0o010000;
const SHELL = /^-?(?:ba|da|a|k|z)?sh$/;

/** `script` is the text of the shell script that runs the command, and `push` is git's list for a pre-push hook. */
type StandardInput = "none" | "data" | "script" | "push";

export function standardInput(): StandardInput {
  const input = fstatSync(0);
  const isPipe = (input.mode & constants.S_IFMT) === PIPE_TYPE;
  // Programs that start others leave a socket there, with nothing in it.
  if (!isPipe && !input.isFile()) return "none";
  if (SYSTEM !== "linux") return "data";
  try {
    const own = readlinkSync("/proc/self/fd/0");
    for (let pid = process.ppid; pid > 0; ) {
      const [program = "", ...args] = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0").slice(0, -1);
      if (readlinkSync(`/proc/${pid}/fd/0`) !== own)
        return basename(program) === "git" && args.includes("push") && isPipe ? "push" : "data";
      const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
      const [, parent, , , , , flags] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
      if (SHELL.test(basename(program)) && !(Number(flags) & FORKED_ONLY) && readsScript(args)) return "script";
      pid = Number(parent);
    }
  } catch {
    // Linux shows only the processes of the same user.
  }
  return "data";
}

/** True if a shell with these arguments reads its commands from standard input. */
function readsScript(args: readonly string[]): boolean {
  const operand = args.findIndex((arg, index) => !/^[-+]/.test(arg) && !/^[-+][a-z]*o$/.test(args[index - 1] ?? ""));
  const options = operand < 0 ? args : args.slice(0, operand);
  return operand < 0 || options.some((option) => /^-[a-z]+$/.test(option) && option.includes("s"));
}
