/** The mode, user and group of a file that replaces another. Windows has none of them, and a file there is private by default. */
import { chmodSync, chownSync, fchmodSync, fchownSync, fstatSync, type Stats, statSync } from "node:fs";
import { SYSTEM } from "./name.ts";
import { MODE } from "./private-files.ts";

/** What is undefined stays as it is. */
export interface FileRights {
  readonly mode: number | undefined;
  readonly uid: number | undefined;
  readonly gid: number | undefined;
}

export const HAS_FILE_MODES: boolean = SYSTEM !== "windows";

const MODE_BITS = 0o7777;
const OTHERS_READ = 0o004;
const UNLISTED_FOLDER = 0o751;
const UNCHANGED = -1;

export function rightsOf({ mode, uid, gid }: Stats): FileRights {
  if (SYSTEM === "windows") return { mode: undefined, uid: undefined, gid: undefined };
  return { mode: mode & MODE_BITS, uid, gid };
}

/** True if the file belongs to this user. Node does not tell the owner on Windows. */
export function isOwnFile({ uid }: Stats): boolean {
  return SYSTEM === "windows" || uid === process.getuid?.();
}

/** Completes `wanted` with the rights of the regular file at `path`, if there is one. */
export function rightsOfReplacement(
  path: string,
  existing: Stats | undefined,
  wanted: FileRights,
): { readonly mode: number; readonly owner?: { readonly uid: number; readonly gid: number } } {
  if (SYSTEM === "windows") return { mode: wanted.mode ?? MODE.private };
  const mode = wanted.mode ?? (existing === undefined ? modeOfNewFile(path) : existing.mode & MODE_BITS);
  return { mode, owner: { uid: wanted.uid ?? keptUser(existing), gid: wanted.gid ?? keptGroup(existing, mode) } };
}

/** Others may always pass through the new folder of a file, since the next file in it may be meant for them. */
export function modeOfNewFolder({ mode = MODE.group, uid, gid }: FileRights): number {
  const isForOthers = (mode & OTHERS_READ) !== 0 || uid !== undefined || gid !== undefined;
  return isForOthers ? MODE.sharedScript : UNLISTED_FOLDER;
}

/** Gives an open file the wanted rights in place. Throws errors of the file system. */
export function adjustRights(descriptor: number, wanted: FileRights): void {
  if (SYSTEM === "windows") return;
  const now = fstatSync(descriptor);
  const { mode, uid = now.uid, gid = now.gid } = wanted;
  if (uid !== now.uid || gid !== now.gid) fchownSync(descriptor, uid, gid);
  if (mode !== undefined && mode !== (now.mode & MODE_BITS)) fchmodSync(descriptor, mode);
}

/** Gives the Unix socket that `listen` creates at once its rights. No other user can connect before the mode is set. */
export async function createSocket(path: string, wanted: FileRights, listen: () => Promise<unknown>): Promise<void> {
  const { mode, uid = UNCHANGED, gid = UNCHANGED } = wanted;
  const mask = mode === undefined ? undefined : process.umask(0o177);
  const listening = listen();
  if (mask !== undefined) process.umask(mask);
  await listening;
  if (uid >= 0 || gid >= 0) chownSync(path, uid, gid);
  if (mode !== undefined) chmodSync(path, mode);
}

/** A file that replaces a link is no more readable than the link's target. */
function modeOfNewFile(path: string): number {
  return (statSync(path, { throwIfNoEntry: false })?.mode ?? MODE.group) & MODE.shared;
}

/** Only root can give a file to another user. */
function keptUser(existing: Stats | undefined): number {
  return existing !== undefined && process.geteuid?.() === 0 ? existing.uid : UNCHANGED;
}

/** A group with rights of its own must stay, so the write fails if this user is no member of it. */
function keptGroup(existing: Stats | undefined, mode: number): number {
  if (existing === undefined) return UNCHANGED;
  const hasOwnRights = ((mode >> 3) & 0o7) !== (mode & 0o7);
  const mayKeep = process.geteuid?.() === 0 || process.getgroups?.().includes(existing.gid) === true;
  return hasOwnRights || mayKeep ? existing.gid : UNCHANGED;
}
