/**
 * The moves and copies of a namespace, in its identity store: they outlast the mounts that they name. Each is stored under both
 * of its ends. docs/formats/moves.md has the rows.
 */
import { createHash } from "node:crypto";
import type { BarrierView } from "@strongroom/barrier";
import type { MoveEnd, SecretMove } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { folderPages } from "../common/pages.ts";
import { decodeJson, type IdentityRows, readJsonOnce, writeJson } from "../identity/identity-rows.ts";

export interface StoredMove extends SecretMove {
  /** Orders the moves of a namespace. Their times cannot, because the writes of a batch have the same one. */
  readonly seq: number;
  readonly timeMs: number;
}

/** The row that exists while a namespace has moves. */
export interface MovesHead extends Pick<StoredMove, "seq" | "timeMs"> {
  /** The time at which its job looks for moves to delete. */
  readonly sweepMs: number;
}

export const MOVES_HEAD = "secret-moves/head";
/** A program may keep the value of an old path for much longer than audit records are kept. */
export const MOVES_KEPT_MS: number = 400 * 86_400_000;

const TREE = "secret-moves/tree/";
/** No digest of a segment is this short. */
const OWN = "at/";
/** The moves of deeper paths lie with those of their ancestor at this depth. */
const DEPTH_MAX = 16;
const NAME_BYTES_OF_A_ROW = 256 * 1024;
const ROWS_PER_PAGE = 16;

/** Stores a move in the transaction's namespace. */
export function recordMove(rows: IdentityRows, tx: Transaction, move: SecretMove, nowMs: number): void {
  const view = rows.view(tx);
  const head = readHead(view);
  const timeMs = Math.max(Math.floor(nowMs), head?.timeMs ?? 0);
  let seq = head?.seq ?? 0;
  for (const names of move.names === undefined ? [undefined] : inRows(move.names)) {
    const stored: StoredMove = { ...move, ...(names && partOf(move, names)), seq: ++seq, timeMs };
    for (const path of rowPathsOf(stored)) writeJson(view, path, stored);
  }
  writeHead(view, { seq, timeMs, sweepMs: head?.sweepMs ?? timeMs + MOVES_KEPT_MS });
}

export function deleteMove(view: BarrierView, move: StoredMove): void {
  for (const path of rowPathsOf(move)) view.delete(path);
}

export function readHead(view: Pick<BarrierView, "get">): MovesHead | undefined {
  return readJsonOnce<MovesHead>(view, MOVES_HEAD);
}

export function writeHead(view: Pick<BarrierView, "put">, head: MovesHead): void {
  writeJson(view, MOVES_HEAD, head);
}

export function pathOfEnd({ mountPath, path }: MoveEnd): string {
  return mountPath + path;
}

/** Returns the folders of rows for each segment of a path, from the top down. */
export function foldersOf(path: string): readonly string[] {
  let folder = TREE;
  return path
    .split("/", DEPTH_MAX)
    .filter((segment) => segment !== "")
    .map((segment) => {
      folder += `${segmentDigest(segment)}/`;
      return folder;
    });
}

export function segmentDigest(text: string): string {
  return createHash("sha256").update(text).digest("base64url").slice(0, 11);
}

/** Yields the moves with an end in exactly this folder of rows. */
export function movesAt(view: BarrierView, folder: string): AsyncGenerator<StoredMove> {
  return movesBelow(view, folder + OWN);
}

/** Yields the moves with an end at or below a folder of rows, in no order. One with both ends there may come twice. */
export async function* movesBelow(view: BarrierView, folder: string = TREE): AsyncGenerator<StoredMove> {
  for await (const page of folderPages(view, folder, ROWS_PER_PAGE)) {
    for (const row of page) {
      yield decodeJson<StoredMove>(row.value());
      await view.pacer.step();
    }
  }
}

function rowPathsOf({ from, to, seq }: StoredMove): ReadonlySet<string> {
  return new Set([from, to].map((end) => `${foldersOf(pathOfEnd(end)).at(-1)}${OWN}${seq}`));
}

function partOf({ shared }: SecretMove, names: readonly string[]): Pick<SecretMove, "names" | "shared"> {
  if (shared === undefined) return { names };
  const own = new Set(names);
  const [from = [], to = []] = [shared.from, shared.to].map((all) => all.filter((name) => own.has(name)));
  return { names, shared: { from, to } };
}

/** Divides names that are too long for one row. */
function* inRows(names: readonly string[]): Generator<readonly string[]> {
  let part: string[] = [];
  let bytes = 0;
  for (const name of names) {
    part.push(name);
    bytes += Buffer.byteLength(JSON.stringify(name)) + 1;
    if (bytes < NAME_BYTES_OF_A_ROW) continue;
    yield part;
    [part, bytes] = [[], 0];
  }
  if (part.length > 0) yield part;
}
