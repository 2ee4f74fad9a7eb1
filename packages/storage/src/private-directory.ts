/** Directories that only their owner may read (0700), and that are durable when they are returned. */

import { closeSync, fsyncSync, mkdirSync, openSync } from "node:fs";
import { open } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { SYSTEM } from "@strongroom/os";

/** Windows flushes only what is open for writing. Only the development server runs there, and it keeps nothing. */
const CAN_SYNC = SYSTEM !== "windows";

/** Creates `directory` and its missing parents. Each new directory entry is durable on return. */
export function makePrivateDirectory(directory: string): void {
  const first = mkdirSync(directory, { recursive: true, mode: 0o700 });
  if (first === undefined) return;
  for (const parent of parentsOfNew(first, directory)) syncDirectory(parent);
}

/** Makes renames, removals and new names in `directory` durable. */
export function syncDirectory(directory: string): void {
  if (!CAN_SYNC) return;
  const handle = openSync(directory, "r");
  try {
    fsyncSync(handle);
  } finally {
    closeSync(handle);
  }
}

/** The same for a file's contents too, off this thread. */
export async function syncPath(path: string): Promise<void> {
  if (!CAN_SYNC) return;
  await using handle = await open(path, "r");
  await handle.sync();
}

/** The directories that received an entry when everything from `first` down to `last` was created, deepest first. */
export function parentsOfNew(first: string, last: string): readonly string[] {
  const parents: string[] = [];
  const top = dirname(resolve(first));
  for (let at = dirname(resolve(last)); at.length >= top.length; at = dirname(at)) {
    parents.push(at);
    if (at === top) break;
  }
  return parents;
}
