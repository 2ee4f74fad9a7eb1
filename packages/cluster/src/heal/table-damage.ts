/** Recognises a damaged table, and remembers the finding across restarts. */
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { CorruptRowError, findTableDamage, TableReadError } from "@strongroom/storage";
import { readTextIfPresent, writeFileDurably } from "../disk/durable-file.ts";
import { INITIAL_GENERATION } from "../state/generation-store.ts";
import type { WalContents } from "../wal/types.ts";

const NOTE = "damaged";

/** True if the error, or one of its causes, shows that the table's files are damaged. */
export function isTableDamage(thrown: unknown): boolean {
  for (let error = thrown; error instanceof Error; error = error.cause) {
    // A failed compaction is reported only in the text of a later error.
    if (error instanceof TableReadError || error instanceof CorruptRowError || error.message.includes("Corruption: "))
      return true;
  }
  return false;
}

/** The checksums alone would not show the damage at the next start: a compaction may have renewed them by then. */
export function noteDamage(directory: string, reason: string | undefined): void {
  try {
    if (reason === undefined) rmSync(join(directory, NOTE), { force: true });
    else if (!existsSync(join(directory, NOTE))) writeFileDurably(join(directory, NOTE), `${reason}\n`);
  } catch {
    // The disk is full or failing. The next scrub finds the damage again.
  }
}

/** Describes the damage of a stopped node's table, if there is any. Reads all its files. */
export function damageOf(directory: string, wal: WalContents): string | undefined {
  const table = join(directory, wal.installed?.generation ?? INITIAL_GENERATION);
  // A node that has joined has no state until its first snapshot.
  if (wal.installed === undefined) return undefined;
  return readTextIfPresent(directory, NOTE)?.trim() ?? findTableDamage(table);
}
