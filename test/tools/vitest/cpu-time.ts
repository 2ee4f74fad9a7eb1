import { readdirSync, readFileSync } from "node:fs";

/** The unit of the times in `/proc`, on every Linux. */
const TICKS_A_SECOND = 100;

/** Returns the user and system time of this process and all its descendants, running or ended, in seconds. */
export function cpuSeconds(): number {
  const processes = readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap(statusOf);
  const ticksBelow = (root: number): number =>
    processes.reduce(
      (sum, { id, parent, ticks }) => sum + (id === root ? ticks : parent === root ? ticksBelow(id) : 0),
      0,
    );
  return ticksBelow(process.pid) / TICKS_A_SECOND;
}

/** The ticks include those of the children that the process has waited for. Returns nothing if it has ended. */
function statusOf(id: string): { id: number; parent: number; ticks: number }[] {
  let line: string;
  try {
    line = readFileSync(`/proc/${id}/stat`, "utf8");
  } catch {
    return [];
  }
  // The fields after the program's name, which may contain spaces. proc_pid_stat(5) calls the first of them the third.
  const fields = line.slice(line.lastIndexOf(")") + 2).split(" ");
  const ticks = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0);
  return [{ id: Number(id), parent: Number(fields[1]), ticks }];
}
