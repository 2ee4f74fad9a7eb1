/**
 * The rows of the log of changes, in the identity store of their namespace. A change is never rewritten: it has the paths of its
 * time, and the stored moves lead to the present ones. docs/formats/changes.md has the rows.
 */
import { createHash } from "node:crypto";
import type { Justification } from "@strongroom/audit";
import type { BarrierView } from "@strongroom/barrier";
import type { LoggedSecret, LogicalStorage, RequestContext } from "@strongroom/logical";
import { NO_BYTES } from "@strongroom/runtime";
import { readJsonOnce, writeJson } from "../identity/identity-rows.ts";
import type { CoreJobKind } from "../jobs/job-owner.ts";
import type { LastMove } from "./later-moves.ts";
import { MOVES_KEPT_MS, segmentDigest } from "./move-rows.ts";

export interface ChangedSecret extends Omit<LoggedSecret, "name" | "sent" | "differing"> {
  readonly mountUuid: string;
  /** The path that read the secret at that time, with its mount. */
  readonly path: string;
  /** As in `ChangedKeys`. A list that was cut ends with null. */
  readonly sent?: readonly (string | null)[] | undefined;
  readonly differing?: readonly (string | null)[] | undefined;
}

export interface StoredChange {
  readonly client: RequestContext["client"];
  readonly justification: Justification | undefined;
  readonly lastMove: LastMove;
  readonly secrets: readonly ChangedSecret[];
  /** Set if the change has further secrets: in another namespace, or too many for one row. */
  readonly isPart?: true;
  /** The indexes that list it. */
  readonly indexes: readonly string[];
}

export const CHANGE_ID: RegExp = /^[0-9a-f]{16}$/;
/** Lists the changes that have too many folders for an index of each. */
export const WIDE_INDEX = "wide";

const CHANGES = "secret-change/";
const INDEXES = "secret-change-index/";
const TIME_DIGITS = 11;
/** The digits of a time at which the levels of an index end. A folder of rows has three days, 17 minutes and four seconds. */
const LEVELS = [4, 6, 8];
/** A deeper folder shares the index of its ancestor with this many segments, such as `secret/data/a/b/c/`. */
const DEPTH_MAX = 5;

/** No move that follows a change is deleted before it. */
export const CHANGE_JOBS: CoreJobKind = {
  rows: CHANGES,
  plan: (storage, id) => storage.get(CHANGES + id) && { dueMs: timeOfChange(id) + MOVES_KEPT_MS },
  apply(storage, id) {
    for (const index of readChange(storage, id)?.indexes ?? []) storage.delete(entryPath(index, id));
    storage.delete(CHANGES + id);
  },
};

export function timeOfChange(id: string): number {
  return Number.parseInt(id.slice(0, TIME_DIGITS), 16);
}

export function readChange(view: Pick<LogicalStorage, "get">, id: string): StoredChange | undefined {
  return readJsonOnce<StoredChange>(view, CHANGES + id);
}

/** Returns its ID. It reads no row that another change writes, so that the changes of a folder do not conflict. */
export function writeChange(view: BarrierView, change: StoredChange, timeMs: number): string {
  // Every client sees the ID, so the keys that differed must not go into it.
  let id = change.secrets[0]?.path ?? "";
  do id = digitsOf(timeMs) + createHash("sha256").update(id).digest("hex").slice(0, 5);
  while (view.exists(CHANGES + id));
  writeJson(view, CHANGES + id, change);
  for (const index of change.indexes) view.put(entryPath(index, id), NO_BYTES, { isNew: true });
  return id;
}

/** Returns the indexes of the folders around a path, from `top` down. The last one is that of the path's own folder. */
export function indexesAround(path: string, top = ""): readonly string[] {
  const folders = [...path.matchAll(/\//g)].slice(0, DEPTH_MAX).map(({ index }) => path.slice(0, index + 1));
  return folders.filter((folder, at) => folder.length >= top.length || at === DEPTH_MAX - 1).map(segmentDigest);
}

/** Yields the IDs of an index that are older than `beforeMs`, the newest first. */
export async function* changesIn(view: BarrierView, index: string, beforeMs: number): AsyncGenerator<string> {
  const last = digitsOf(beforeMs - 1);
  async function* below(folder: string, digits: string): AsyncGenerator<string> {
    for (const name of (await view.list(folder)).toReversed()) {
      const start = name.endsWith("/") ? digits + name.slice(0, -1) : name.slice(0, TIME_DIGITS);
      if (start > last) continue;
      if (name.endsWith("/")) yield* below(folder + name, start);
      else yield name;
    }
  }
  yield* below(`${INDEXES}${index}/`, "");
}

/** Rows are stored in the order of their hashes, so only folders give them an order of time. */
function entryPath(index: string, id: string): string {
  return [INDEXES + index, ...LEVELS.map((end, at) => id.slice(LEVELS[at - 1] ?? 0, end)), id].join("/");
}

function digitsOf(timeMs: number): string {
  return Math.min(Math.floor(timeMs), 16 ** TIME_DIGITS - 1)
    .toString(16)
    .padStart(TIME_DIGITS, "0");
}
