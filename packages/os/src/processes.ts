/** The processes of this machine, as Linux shows them in `/proc` and macOS through `ps`. */
import { spawnSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { basename } from "node:path";
import { isatty } from "node:tty";
import { orUndefined } from "@strongroom/runtime";
import { requireLinux, SYSTEM } from "./name.ts";

export interface RunningProcess {
  readonly id: number;
  readonly parent: number;
  readonly group: number;
  /** The start time, which tells the process from a later one with the same id. */
  readonly started: string;
}

/** Returns undefined if the system does not show them. Zombies do not count: they hold no port, and in a container they may stay for good. */
export function runningProcesses(): readonly RunningProcess[] | undefined {
  if (SYSTEM === "macos") {
    return ps(["-A"], ["pid", "ppid", "pgid", "state", "lstart"])?.flatMap(([id, parent, group, state, ...started]) =>
      state?.startsWith("Z")
        ? []
        : { id: Number(id), parent: Number(parent), group: Number(group), started: started.join(" ") },
    );
  }
  if (statusOf("self") === undefined) return undefined;
  return readdirSync("/proc").flatMap((name) => {
    const fields = /^\d+$/.test(name) ? statusOf(name) : undefined;
    // The main thread is a zombie already while other threads still close the process's files.
    if (fields === undefined || (fields[0] === "Z" && Number(fields[17]) <= 1)) return [];
    return { id: Number(name), parent: Number(fields[1]), group: Number(fields[2]), started: fields[19] ?? "" };
  });
}

/** Returns `roots` and all processes below them. */
export function descendantsOf(
  roots: readonly RunningProcess[],
  all: readonly RunningProcess[],
): readonly RunningProcess[] {
  const children = Map.groupBy(all, ({ parent }) => parent);
  const found = new Set(roots);
  for (const { id } of found) for (const child of children.get(id) ?? []) found.add(child);
  return [...found];
}

/** Returns the parent of each other process whose name or program is `name`, by their ids. Throws `SystemError`. */
export function processesNamed(name: string): Map<number, number> {
  requireLinux("A signal to a process by its name", "Give its pid_file.");
  const ids = readdirSync("/proc")
    .map(Number)
    .filter((pid) => pid > 0 && pid !== process.pid);
  const found = new Map<number, number>();
  for (const pid of ids) {
    try {
      // The line is `PID (NAME) STATE PARENT …`, and Linux cuts that name to 15 bytes.
      const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
      const end = stat.lastIndexOf(")");
      const [program = ""] = readFileSync(`/proc/${pid}/cmdline`, "utf8").split("\0", 1);
      const names = [stat.slice(stat.indexOf("(") + 1, end), basename(program)];
      if (names.includes(name)) found.set(pid, Number(stat.slice(end).split(" ")[2]));
    } catch {
      // The process has ended meanwhile.
    }
  }
  return found;
}

/** Tells whether this process has a controlling terminal, and whether it belongs to the terminal's foreground job. */
export function terminalState(): "none" | "background" | "foreground" {
  // A console sends its events to all of its processes.
  if (SYSTEM === "windows") return "foreground";
  if (SYSTEM === "macos") {
    const [group, foreground] = ps(["-p", String(process.pid)], ["pgid", "tpgid"])?.[0] ?? [];
    if (group !== undefined)
      return Number(foreground) <= 0 ? "none" : group === foreground ? "foreground" : "background";
  }
  const fields = statusOf("self");
  if (fields === undefined) return isatty(0) ? "foreground" : [1, 2].some(isatty) ? "background" : "none";
  return fields[4] === "0" ? "none" : fields[2] === fields[5] ? "foreground" : "background";
}

/** Returns the fields of proc_pid_stat(5) after the program's name. */
function statusOf(name: string): readonly string[] | undefined {
  return orUndefined(() => readFileSync(`/proc/${name}/stat`, "latin1").split(") ").at(-1)?.split(" "));
}

/** Returns the words of each line. An empty title after each keyword leaves out the header. */
function ps(selection: readonly string[], keywords: readonly string[]): readonly (readonly string[])[] | undefined {
  const args = [...selection, ...keywords.flatMap((keyword) => ["-o", `${keyword}=`])];
  const { status, stdout } = spawnSync("/bin/ps", args, { encoding: "latin1", env: { LC_ALL: "C" } });
  if (status !== 0) return undefined;
  const lines = stdout.trim().split("\n");
  return lines.map((line) => line.trim().split(/\s+/));
}
