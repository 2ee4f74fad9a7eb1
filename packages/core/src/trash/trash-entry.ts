/** An entry of the trash, and the encoding of its contents. docs/formats/trash.md lists the rows. */
import type { Captures, Origin } from "@strongroom/logical";
import { ByteReader, ByteWriter, fromUtf8, utf8 } from "@strongroom/runtime";
import type { Owned } from "../common/namespace.ts";
import type { LastMove } from "../history/later-moves.ts";

/** The token that has deleted an object. */
export interface Deleter extends Owned {
  readonly displayName: string;
  readonly accessor: string;
  readonly entityId: string;
  /** The role through which the deleting client has logged in. */
  readonly role?: Origin["role"] | undefined;
  readonly creator?: Origin["creator"] | undefined;
}

export interface TrashEntry {
  readonly id: string;
  /** The mount that has served the deletion, which may be `sys/`, `auth/token/` or `identity/`. */
  readonly mountUuid: string;
  /** The route whose declaration restores the object. */
  readonly pattern: string;
  readonly captures: Captures;
  readonly noun: string;
  /** The object's paths below the mount. Lists show the first. */
  readonly paths: readonly string[];
  /** The paths below the mount that create such an object, unless an engine's rule names others. */
  readonly createdAt: readonly string[];
  readonly by: Deleter;
  readonly requestId: string;
  readonly deletedMs: number;
  /** The applied index that the deletion has read. It orders the entries of one millisecond. */
  readonly index: number;
  /** The position of the deletion in its batch, from 0. */
  readonly part?: number | undefined;
  /** For an object of an engine with secrets: the last move before the deletion. */
  readonly lastMove?: LastMove | undefined;
  /** The time of the purge, or 0 if a client has asked for that. */
  readonly untilMs: number;
  /** The number of rows that hold the contents. */
  readonly chunks: number;
}

/** A row as it was before the deletion. */
export interface KeptRow {
  readonly value: Uint8Array;
  /** False for a row that the deletion has only changed or kept. */
  readonly isRemoved: boolean;
}

/** The rows of an entry, by their paths. */
export type Contents = ReadonlyMap<string, KeptRow>;

export function encodeContents(contents: Contents): Uint8Array {
  const writer = new ByteWriter();
  for (const [path, { value, isRemoved }] of contents) {
    writer.bytes(utf8(path));
    writer.u8(isRemoved ? 1 : 0);
    writer.bytes(value);
  }
  return writer.view();
}

export function decodeContents(bytes: Uint8Array): Contents {
  const reader = new ByteReader(bytes);
  const contents = new Map<string, KeptRow>();
  while (reader.remaining > 0) {
    const path = fromUtf8(reader.bytes());
    const isRemoved = reader.u8() === 1;
    contents.set(path, { isRemoved, value: reader.bytes() });
  }
  return contents;
}

const VALUE = "value";

/** The server's own endpoints keep one JSON value in place of rows. */
export function contentsOfValue(value: object): Contents {
  return new Map([[VALUE, { value: utf8(JSON.stringify(value)), isRemoved: true }]]);
}

export function valueOfContents(contents: Contents): object {
  return JSON.parse(fromUtf8(contents.get(VALUE)?.value ?? utf8("{}"))) as object;
}

type Ordered = Pick<TrashEntry, "index" | "deletedMs" | "part" | "id">;

export function newestFirst(a: Ordered, b: Ordered): number {
  return (
    b.index - a.index ||
    b.deletedMs - a.deletedMs ||
    (b.part ?? 0) - (a.part ?? 0) ||
    Number(a.id > b.id) - Number(a.id < b.id)
  );
}
