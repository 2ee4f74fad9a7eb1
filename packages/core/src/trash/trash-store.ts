/**
 * The trash of the transaction's namespace. Entries lie in its identity store, where a job purges each at its time. Their
 * contents lie in the mount that they came from, and so never outlast it.
 */
import { hash } from "node:crypto";
import type { Barrier, BarrierView } from "@strongroom/barrier";
import { JsonRow, type RowReader } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { clusterVersionOf, type Transaction, VERSION_OF } from "@strongroom/storage";
import { namespaceOf, ownedBy } from "../common/namespace.ts";
import { type BarrierViews, SYSTEM_SCOPE, scopeOf } from "../common/system-scope.ts";
import type { IdentityRows } from "../identity/identity-rows.ts";
import { type Contents, decodeContents, encodeContents, type TrashEntry } from "./trash-entry.ts";

export const TRASH_FOLDER = "trash/";
const DEFAULT_RETENTION_SECONDS = 7 * 86_400;

const SETTINGS_PATH = "core/trash";
const CHUNK_BYTES = 512 * 1024;
/** A path finds this many entries. Earlier ones are found by their IDs. */
const IDS_OF_A_PATH = 100;
const ID = /^[0-9a-f]{16}$/;

const ENTRY = new JsonRow<TrashEntry>("an entry of the trash", { version: 1 });
const INDEX = new JsonRow<{ readonly ids: readonly string[] }>("a path in the trash", { version: 1 });
const SETTINGS = new JsonRow<{ readonly retentionSeconds: number }>("the settings of the trash", { version: 1 });

interface TrashStoreParts {
  readonly barrier: Barrier;
  /** Opens the rows of mounts. */
  readonly views: BarrierViews;
  readonly rows: IdentityRows;
}

export class TrashStore {
  readonly #parts: TrashStoreParts;

  constructor(parts: TrashStoreParts) {
    this.#parts = parts;
  }

  /** False while a member of the previous release may lead, which would erase what the trash keeps. */
  isAvailable(tx: Transaction): boolean {
    return clusterVersionOf(tx) >= VERSION_OF.trash;
  }

  /** The time for which the cluster keeps later deletions. */
  retentionSeconds(tx: Transaction): number {
    return SETTINGS.read(this.#settings(tx), SETTINGS_PATH)?.retentionSeconds ?? DEFAULT_RETENTION_SECONDS;
  }

  setRetention(tx: Transaction, retentionSeconds: number): void {
    SETTINGS.write(this.#settings(tx), SETTINGS_PATH, { retentionSeconds });
  }

  add(tx: Transaction, head: Omit<TrashEntry, "chunks">, contents: Contents): void {
    this.putContents(tx, { ...head, chunks: 0 }, contents);
    const view = this.#parts.rows.view(tx);
    for (const path of head.paths) {
      const index = indexPath(head.mountUuid, path);
      const ids = [head.id, ...(INDEX.read(view, index)?.ids ?? [])];
      INDEX.write(view, index, { ids: ids.slice(0, IDS_OF_A_PATH) });
    }
  }

  /** Also finds an entry whose time is over. */
  get(tx: Transaction, id: string): TrashEntry | undefined {
    return ID.test(id) ? trashEntryIn(this.#parts.rows.view(tx), id) : undefined;
  }

  /** Returns the entries of a path below a mount that can still be restored, newest first. Guarded. */
  at(tx: Transaction, { mountUuid, path }: { mountUuid: string; path: string }, nowMs: number): readonly TrashEntry[] {
    const ids = INDEX.read(this.#parts.rows.view(tx), indexPath(mountUuid, path))?.ids ?? [];
    return ids.flatMap((id) => this.get(tx, id) ?? []).filter(({ untilMs }) => nowMs < untilMs);
  }

  /** Yields the entries that can still be restored, in no order. It guards nothing. */
  async *entries(tx: Transaction, nowMs: number): AsyncGenerator<readonly TrashEntry[]> {
    for await (const page of this.#parts.rows.pages(tx, { folder: TRASH_FOLDER, decode: decodeEntry }))
      yield page.filter(({ untilMs }) => nowMs < untilMs);
  }

  contents(tx: Transaction, entry: TrashEntry): Contents {
    const view = this.#mountView(tx, entry);
    const chunks = chunkPaths(entry).map((path) => present(view.get(path), "an entry has its contents"));
    return decodeContents(Buffer.concat(chunks));
  }

  putContents(tx: Transaction, entry: TrashEntry, contents: Contents): void {
    const [view, bytes] = [this.#mountView(tx, entry), encodeContents(contents)];
    const written = { ...entry, chunks: Math.ceil(bytes.length / CHUNK_BYTES) };
    for (const path of chunkPaths(entry).slice(written.chunks)) view.delete(path);
    for (const [at, path] of chunkPaths(written).entries())
      view.put(path, bytes.subarray(at * CHUNK_BYTES, (at + 1) * CHUNK_BYTES));
    ENTRY.write(this.#parts.rows.view(tx), TRASH_FOLDER + entry.id, written);
  }

  /** From the commit on, the entry cannot be restored. Its job then erases the object. */
  purge(tx: Transaction, entry: TrashEntry): void {
    ENTRY.write(this.#parts.rows.view(tx), TRASH_FOLDER + entry.id, { ...entry, untilMs: 0 });
  }

  /** Deletes the entry with its contents, once the object is restored or erased. */
  remove(tx: Transaction, entry: TrashEntry): void {
    const [view, mount] = [this.#parts.rows.view(tx), this.#mountView(tx, entry)];
    for (const path of chunkPaths(entry)) mount.delete(path);
    for (const path of entry.paths) {
      const index = indexPath(entry.mountUuid, path);
      const ids = INDEX.read(view, index)?.ids.filter((id) => id !== entry.id) ?? [];
      if (ids.length === 0) view.delete(index);
      else INDEX.write(view, index, { ids });
    }
    view.delete(TRASH_FOLDER + entry.id);
  }

  #mountView(tx: Transaction, { mountUuid: uuid }: TrashEntry): BarrierView {
    return this.#parts.views.view(tx, scopeOf({ ...ownedBy(namespaceOf(tx)), uuid }));
  }

  #settings(tx: Transaction): BarrierView {
    return this.#parts.barrier.view(tx, SYSTEM_SCOPE);
  }
}

export function trashEntryIn(storage: RowReader, id: string): TrashEntry | undefined {
  return ENTRY.read(storage, TRASH_FOLDER + id);
}

function decodeEntry(bytes: Uint8Array): TrashEntry {
  return ENTRY.decode(bytes);
}

function chunkPaths({ id, chunks }: TrashEntry): readonly string[] {
  return Array.from({ length: chunks }, (_, at) => `trash-contents/${id}-${at}`);
}

/** A path may have more segments than a row's name. */
function indexPath(mountUuid: string, path: string): string {
  return `trash-path/${hash("sha256", `${mountUuid}/${path}`, "base64url")}`;
}
