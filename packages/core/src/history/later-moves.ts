/** Finds out whether a secret or its folder has moved since a step was prepared, such as a held request or a restore. */
import type { Transaction } from "@strongroom/storage";
import type { IdentityRows } from "../identity/identity-rows.ts";
import { foldersOf, movesAt, pathOfEnd, readHead, type StoredMove } from "./move-rows.ts";

/** The last move or copy of a namespace at some moment. */
export type LastMove = Pick<StoredMove, "seq" | "timeMs">;

/** Guarded, so a concurrent move is ordered before or after the transaction. */
export function lastMove(rows: IdentityRows, tx: Transaction): LastMove {
  const { seq = 0, timeMs = 0 } = readHead(rows.view(tx)) ?? {};
  return { seq, timeMs };
}

/** Stands for the last move before a time, where that was not stored. */
export function lastMoveAt(timeMs: number): LastMove {
  return { seq: Number.POSITIVE_INFINITY, timeMs };
}

/**
 * Returns the moves after `since` whose source is one of the paths or a folder above it, oldest first. The paths read
 * secrets in the transaction's namespace. It lists rows, so the transaction must not have written yet.
 */
export async function movesSince(
  rows: IdentityRows,
  tx: Transaction,
  paths: readonly string[],
  since: LastMove,
): Promise<readonly StoredMove[]> {
  // The numbers begin again once all moves of a namespace have expired.
  const isLater = ({ seq, timeMs }: LastMove): boolean => seq > since.seq || timeMs > since.timeMs;
  if (!isLater(lastMove(rows, tx))) return [];
  const found = new Map<number, StoredMove>();
  for (const folder of new Set(paths.flatMap(foldersOf))) {
    for await (const move of movesAt(rows.view(tx), folder)) {
      if (move.kind === "move" && isLater(move) && paths.some((path) => leaves(move, path))) found.set(move.seq, move);
    }
    await tx.pacer.step();
  }
  return [...found.values()].sort((a, b) => a.seq - b.seq);
}

function leaves({ from }: StoredMove, path: string): boolean {
  const source = pathOfEnd(from);
  return source.endsWith("/") ? path.startsWith(source) : path === source;
}
