import { readdirSync, readFileSync } from "node:fs";
import { orUndefined } from "@strongroom/runtime";

const TICK_US = 10_000;

/** User and system time of a process and its threads in microseconds, from proc(5), in ticks of 10 ms. */
export function processCpuUs(pid: number): number {
  const fields = statOf(pid);
  return (Number(fields[11]) + Number(fields[12])) * TICK_US;
}

/** The same for the threads that still run, or those with a name, to the microsecond: for an idle process. */
export function threadsCpuUs(pid: number, name?: string): number {
  const threads = readdirSync(`/proc/${pid}/task`).filter(
    (thread) => name === undefined || readFileSync(`/proc/${pid}/task/${thread}/comm`, "utf8").trim() === name,
  );
  const ns = threads.map((thread) =>
    Number.parseInt(readFileSync(`/proc/${pid}/task/${thread}/schedstat`, "utf8"), 10),
  );
  return ns.reduce((sum, one) => sum + one, 0) / 1000;
}

/** The same for all ended children of this process together. */
export function childrenCpuUs(): number {
  const fields = statOf("self");
  return (Number(fields[13]) + Number(fields[14])) * TICK_US;
}

/** Returns the running children of a process, whichever thread has started them. */
export function childrenOf(pid: number): readonly number[] {
  const lists = readdirSync(`/proc/${pid}/task`).map((thread) =>
    orUndefined(() => readFileSync(`/proc/${pid}/task/${thread}/children`, "utf8")),
  );
  return (lists.join(" ").match(/\d+/g) ?? []).map(Number);
}

/** The time for which the machine's cores have been idle, added up. */
export function machineIdleUs(): number {
  const [, , , , idle, waitingForDisk] = readFileSync("/proc/stat", "utf8").split(/\s+/, 6);
  return (Number(idle) + Number(waitingForDisk)) * TICK_US;
}

function statOf(pid: number | "self"): readonly string[] {
  const text = readFileSync(`/proc/${pid}/stat`, "utf8");
  return text.slice(text.lastIndexOf(")") + 2).split(" ");
}
