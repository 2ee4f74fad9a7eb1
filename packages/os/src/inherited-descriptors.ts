/**
 * The file descriptors above 2 that this process was started with, such as a shell's `3< FILE` or the job server of make.
 * Node closes those up to 15 for its children, unless they are named.
 */
import { readdirSync, readlinkSync } from "node:fs";
import { orUndefined } from "@strongroom/runtime";
import { SYSTEM } from "./name.ts";

const LAST_CLOSED = 15;

/** Returns the entries of `stdio` from 3 on; none without Linux's `/proc`. Call it before opening a file or a socket. */
export function inheritedDescriptors(): readonly (number | "ignore")[] {
  if (SYSTEM !== "linux") return [];
  const own = targetsOf("self");
  const parents = new Set(targetsOf(String(process.ppid)).values());
  const isInherited = (target: string | undefined): boolean => {
    if (target === undefined || target.startsWith("anon_inode:") || target.startsWith("/proc/")) return false;
    // The event loop has both ends of its pipes, and has not got them from the parent.
    const ends = [...own.values()].filter((each) => each === target).length;
    return !target.startsWith("pipe:") || ends === 1 || parents.has(target);
  };
  return Array.from({ length: LAST_CLOSED - 2 }, (_, i) => (isInherited(own.get(i + 3)) ? i + 3 : "ignore"));
}

function targetsOf(process: string): ReadonlyMap<number, string> {
  const folder = `/proc/${process}/fd`;
  const names = orUndefined(() => readdirSync(folder)) ?? [];
  return new Map(
    names.flatMap((name) => orUndefined(() => [[Number(name), readlinkSync(`${folder}/${name}`)] as const]) ?? []),
  );
}
