/**
 * The rows of the mount table. Its parts divide the mounts by UUID, and a change rewrites and decodes only the parts that it
 * affects. A table in format 1 or 2 is a single row, until a migration splits it.
 */
import type { Barrier, BarrierView } from "@strongroom/barrier";
import { fromUtf8, utf8 } from "@strongroom/runtime";
import { type Invalidation, mapKey, type Transaction } from "@strongroom/storage";
import { StateCache } from "../common/state-cache.ts";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";
import { decodeMountTable, EMPTY_MOUNT_TABLE, encodeMountTable } from "./mount-entry.ts";
import { entriesOf, type MountChange, MountPart, MountParts } from "./mount-parts.ts";

const TABLE_PATH = "core/mounts";
/** The content of the table's own row once it has parts. */
const SPLIT = JSON.stringify({ version: 3, parts: 64 });
const PARTS = 64;
const PART_PATHS = Array.from({ length: PARTS }, (_, part) => `${TABLE_PATH}/${part}`);

export class MountRows {
  readonly #barrier: Barrier;
  /** By the `mapKey` of the part's row. */
  readonly #parts = new StateCache<MountPart>("row", 2 * PARTS);
  /** The tables that running transactions have written. */
  readonly #written = new WeakMap<Transaction, MountParts>();

  constructor(barrier: Barrier) {
    this.#barrier = barrier;
  }

  /** The table as the transaction sees it, its own writes included. Parts that have not changed are the same objects. */
  load(tx: Transaction): MountParts {
    const written = this.#written.get(tx);
    if (written !== undefined) return written;
    const view = this.#view(tx);
    return tx.unguarded(() => new MountParts(this.#paths(tx).map((path) => this.#part(tx, view, path))));
  }

  /** True if the transaction has changed the table. */
  isWritten(tx: Transaction): boolean {
    return this.#written.has(tx);
  }

  /** True if the table has parts. */
  isSplit(tx: Transaction): boolean {
    const bytes = this.#view(tx).get(TABLE_PATH);
    return bytes !== undefined && isSplitRow(bytes);
  }

  /** `change` refers to the entries that `load` gives the transaction. */
  save(tx: Transaction, change: MountChange): void {
    const before = this.load(tx);
    this.#saveParts(
      tx,
      tx.unguarded(() => this.#paths(tx)),
      before,
      before.with(change),
    );
  }

  /** Splits the table into parts. */
  split(tx: Transaction): void {
    const added = this.load(tx).parts[0]?.state ?? EMPTY_MOUNT_TABLE;
    const empty = new MountParts(PART_PATHS.map(() => new MountPart(EMPTY_MOUNT_TABLE)));
    this.#saveParts(tx, PART_PATHS, empty, empty.with({ removed: EMPTY_MOUNT_TABLE, added }));
    this.#view(tx).put(TABLE_PATH, utf8(SPLIT));
  }

  /** Each change of the table raises the epoch of all mounts. */
  onEpochChange(event: Invalidation): void {
    if (event.type === "all") this.#parts.clear(event.index);
    else for (const key of event.keys) this.#parts.invalidate(key, event.index);
  }

  #paths(tx: Transaction): readonly string[] {
    return this.isSplit(tx) ? PART_PATHS : [TABLE_PATH];
  }

  #part(tx: Transaction, view: BarrierView, path: string): MountPart {
    const id = mapKey(view.storageKey(path));
    const cached = this.#parts.get(tx, id);
    if (cached !== undefined) return cached;
    const bytes = view.get(path);
    const part = new MountPart(bytes === undefined ? EMPTY_MOUNT_TABLE : decodeMountTable(bytes));
    this.#parts.fill(id, tx, part);
    return part;
  }

  #saveParts(tx: Transaction, paths: readonly string[], before: MountParts, after: MountParts): void {
    const view = this.#view(tx);
    for (const [at, path] of paths.entries()) {
      const part = after.parts[at];
      if (part === undefined || part === before.parts[at]) continue;
      // A part also has the mounts of other namespaces, whose epochs the transaction does not guard.
      tx.get(view.storageKey(path));
      if (path !== TABLE_PATH && entriesOf(part.state).length === 0) view.delete(path);
      else view.put(path, encodeMountTable(part.state));
    }
    this.#written.set(tx, after);
  }

  #view(tx: Transaction): BarrierView {
    return this.#barrier.view(tx, SYSTEM_SCOPE);
  }
}

/** The first row of a new cluster. */
export function createMountRows(tx: Transaction, barrier: Barrier): void {
  barrier.view(tx, SYSTEM_SCOPE).put(TABLE_PATH, utf8(SPLIT));
}

function isSplitRow(bytes: Uint8Array): boolean {
  return bytes.length === SPLIT.length && fromUtf8(bytes) === SPLIT;
}
