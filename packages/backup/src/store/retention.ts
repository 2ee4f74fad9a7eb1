/** Removes the backups that a schedule no longer keeps. */
import { asError } from "@strongroom/runtime";
import { listBackups } from "./backup-name.ts";
import type { BackupStore } from "./backup-store.ts";

export interface Retention {
  readonly owner: string;
  readonly retain: number;
  /** The time of the newest verified backup. Newer files stay: another leader may not have verified them yet. */
  readonly verifiedMs: number;
}

/** A key that may not delete would otherwise ask once more with each backup, for ever. */
const REFUSALS_MAX = 20;

/** Removes the oldest first, and goes on after a refusal. Returns the first error's message, or "". Never rejects. */
export async function removeOldBackups(
  store: BackupStore,
  { owner, retain, verifiedMs }: Retention,
  signal: AbortSignal,
): Promise<string> {
  const errors: unknown[] = [];
  const note = (error: unknown): [] => {
    errors.push(error);
    return [];
  };
  const own = (await listBackups(store, "", signal).catch(note)).filter((file) => file.owner === owner);
  // The verified backup may be in an earlier folder, or on the disk of another node.
  const older = own.some(({ timeMs }) => timeMs === verifiedMs) ? own.filter(({ timeMs }) => timeMs < verifiedMs) : [];
  for (const { name } of older.slice(retain - 1).reverse()) {
    if (errors.length < REFUSALS_MAX) await store.remove(name, signal).catch(note);
  }
  return errors.length === 0 ? "" : asError(errors[0]).message;
}
