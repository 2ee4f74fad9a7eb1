/**
 * Replaces the node in a data directory by one that was built in a folder inside it, and keeps the old node in another
 * folder there. The directory itself stays, because it may be a mount point. The name of the new node's folder says how far the
 * swap has come, so an interrupted one can be completed, and no server starts meanwhile.
 */
import { existsSync, mkdirSync, readdirSync, renameSync, rmdirSync } from "node:fs";
import { join } from "node:path";
import { StrongroomError } from "@strongroom/runtime";
import { syncDirectory } from "@strongroom/storage";
import { whileNodeStands } from "../state/node-lock.ts";

/** The folder in which the caller works. It has no meaning before `beginSwap`. */
export const SWAP_WORK = "recovery.work";
/** The old node is being moved out. */
const BUILT = "recovery.built";
/** The new node is being moved in. */
const PLACING = "recovery.placing";
const OLD = "recovery.old";
const KEPT = "before-recovery-";

class MountPointError extends StrongroomError {
  readonly code = "bad_data_directory";
}

export function hasUnfinishedSwap(directory: string): boolean {
  return [BUILT, PLACING].some((name) => existsSync(join(directory, name)));
}

/** Decides for the node in the folder `built`. Throws `DirectoryInUseError` while a server runs on the directory. */
export async function beginSwap(directory: string, built: string): Promise<void> {
  await whileNodeStands(directory, () => {
    renameSync(built, join(directory, BUILT));
    syncDirectory(directory);
  });
}

/** Returns the folder with the old node. Durable on return, and can be repeated until then. */
export function completeSwap(directory: string, nowMs: number): string {
  const at = (name: string): string => join(directory, name);
  if (existsSync(at(BUILT))) {
    const stays = (name: string): boolean =>
      name.startsWith(KEPT) || [BUILT, OLD, SWAP_WORK, "lost+found"].includes(name);
    const old = readdirSync(directory).filter((name) => !stays(name));
    if (old.length > 0) mkdirSync(at(OLD), { recursive: true, mode: 0o700 });
    for (const name of old) moveOut(at(name), join(at(OLD), name));
    if (existsSync(at(OLD))) {
      syncDirectory(at(OLD));
      renameSync(at(OLD), at(KEPT + new Date(nowMs).toISOString().replaceAll(/[-:]/g, "")));
    }
    syncDirectory(directory);
    renameSync(at(BUILT), at(PLACING));
    syncDirectory(directory);
  }
  for (const name of readdirSync(at(PLACING))) renameSync(join(at(PLACING), name), at(name));
  syncDirectory(directory);
  rmdirSync(at(PLACING));
  syncDirectory(directory);
  const kept = readdirSync(directory).filter((name) => name.startsWith(KEPT));
  return at(kept.sort().at(-1) ?? "");
}

function moveOut(from: string, to: string): void {
  try {
    renameSync(from, to);
  } catch (error) {
    if (!(error instanceof Error && "code" in error && error.code === "EBUSY")) throw error;
    throw new MountPointError(
      `${from} is a mount point and cannot be set aside. Unmount it, and run this command again to finish the recovery.`,
    );
  }
}
