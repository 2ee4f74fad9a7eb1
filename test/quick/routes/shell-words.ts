/** Texts that a shell or a flag parser may mistake, and the arguments that a real shell makes of a command. */
import { execFileSync } from "node:child_process";

export const SEED: number = Number(process.env["SEED"] ?? 45);

export const AWKWARD: readonly string[] = [
  ...",, =@-\\'\"$`!#*~;{[\n\t\u00a0\u200bé…".split(""),
  "\r\n",
  "\\@",
  "shop",
  "pay",
  "1",
  "true",
];

/** Returns the arguments that a POSIX shell passes for each line. */
export function argumentsOf(lines: readonly string[]): string[][] {
  const input = [`strongroom() { printf '%s\\0' "$@"; printf '\\1'; }`, ...lines].join("\n");
  const calls = execFileSync("sh", { input, encoding: "utf8" }).split("\u0001");
  return calls.slice(0, -1).map((call) => call.split("\0").slice(0, -1));
}
