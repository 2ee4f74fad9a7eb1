/** Finds out whether a secret or its folder has moved since a step was prepared, such as a held request or a restore. */
import type { Transaction } from "@strongroom/storage";
import type { IdentityRows } from "../identity/identity-rows.ts";
import { foldersOf, movesAt, movesBelow, pathOfEnd, readHead, type StoredMove } from "./move-rows.ts";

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
  if (!isLater(lastMove(rows, tx), since)) return [];
  const found = new Map<number, StoredMove>();
  for (const folder of new Set(paths.flatMap(foldersOf))) {
    for await (const move of movesAt(rows.view(tx), folder)) {
      if (move.kind === "move" && isLater(move, since) && paths.some((path) => leaves(move, path)))
        found.set(move.seq, move);
    }
    await tx.pacer.step();
  }
  return [...found.values()].sort((a, b) => a.seq - b.seq);
}

/** The numbers begin again once all moves of a namespace have expired. */
export function isLater({ seq, timeMs }: LastMove, since: LastMove): boolean {
  return seq > since.seq || timeMs > since.timeMs;
}

/**
 * Returns the paths of secrets or folders, with those from which moves have brought anything to them, in any number of steps.
 * It reads each move once, however many secrets that has taken.
 */
export async function formerPaths(
  rows: IdentityRows,
  tx: Transaction,
  paths: readonly string[],
): Promise<readonly string[]> {
  const view = rows.view(tx);
  if (readHead(view) === undefined) return paths;
  /** The number of the last move that has taken something from each path. Only earlier ones can have brought that. */
  const found = new Map(paths.map((path) => [path, Number.POSITIVE_INFINITY]));
  const waiting = [...found];
  /** Secrets that have moved one by one share the folders above them. */
  const above = new Map<string, Promise<readonly StoredMove[]>>();
  const movesAbove = (folder: string) =>
    above.getOrInsertComputed(folder, () => Array.fromAsync(movesAt(view, folder)));
  async function* movesAround(path: string): AsyncGenerator<StoredMove> {
    const folders = foldersOf(path);
    for (const folder of folders.slice(0, -1)) {
      const moves = await movesAbove(folder);
      await tx.pacer.step(1 + moves.length);
      yield* moves;
    }
    yield* movesBelow(view, folders.at(-1));
  }
  for (const [path, before] of waiting) {
    for await (const move of movesAround(path)) {
      const former = move.kind === "move" && move.seq < before ? pathBefore(move, path) : undefined;
      if (former === undefined || (found.get(former) ?? 0) >= move.seq) continue;
      // The search of a folder finds all that has come to the paths inside it.
      const isCovered = enclosingFolders(former).some((folder) => (found.get(folder) ?? 0) >= move.seq);
      found.set(former, move.seq);
      if (!isCovered) waiting.push([former, move.seq]);
    }
  }
  return [...found.keys()];
}

function enclosingFolders(path: string): readonly string[] {
  return [...path.slice(0, -1).matchAll(/\//g)].map(({ index }) => path.slice(0, index + 1));
}

function pathBefore(move: StoredMove, path: string): string | undefined {
  const [from, to] = [pathOfEnd(move.from), pathOfEnd(move.to)];
  if (path === to || (to.endsWith("/") && path.startsWith(to))) return from + path.slice(to.length);
  return path.endsWith("/") && to.startsWith(path) ? from : undefined;
}

function leaves({ from }: StoredMove, path: string): boolean {
  const source = pathOfEnd(from);
  return source.endsWith("/") ? path.startsWith(source) : path === source;
}
