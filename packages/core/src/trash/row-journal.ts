/** Records the rows that an engine's deletion removes or changes, and gives them back to a restore. */
import { type DeletedRows, type LogicalStorage, nameTaken, type Trashing } from "@strongroom/logical";
import type { Contents } from "./trash-entry.ts";

export class RowJournal implements Trashing {
  /** The storage for the handler. */
  readonly storage: LogicalStorage;
  readonly #rows: LogicalStorage;
  readonly #ignored: readonly string[];
  readonly #before = new Map<string, Uint8Array | undefined>();
  readonly #removed = new Set<string>();
  readonly #marked = new Set<string>();

  /** Rows below the `ignored` folders are not recorded. */
  constructor(rows: LogicalStorage, ignored: readonly string[] = []) {
    this.#rows = rows;
    this.#ignored = ignored;
    this.storage = {
      pacer: rows.pacer,
      findPlugin: rows.findPlugin,
      get seesUncommitted() {
        return rows.seesUncommitted === true;
      },
      get: (path) => rows.get(path),
      decoded: (path, decode) => rows.decoded(path, decode),
      list: (prefix, options) => rows.list(prefix, options),
      announce: (changes, nowMs) => rows.announce?.(changes, nowMs),
      log: rows.log,
      put: (path, value, options) => {
        this.keep(path);
        this.#removed.delete(path);
        rows.put(path, value, options);
      },
      delete: (path) => {
        this.keep(path);
        this.#removed.add(path);
        rows.delete(path);
      },
    };
  }

  keep(path: string): void {
    if (this.#before.has(path) || this.#ignored.some((folder) => path.startsWith(folder))) return;
    this.#before.set(path, this.#rows.get(path));
  }

  keepAsRemoved(path: string): void {
    this.keep(path);
    this.#marked.add(path);
  }

  /** Returns undefined if the handler has removed nothing. */
  contents(): Contents | undefined {
    const rows = [...this.#before].flatMap(([path, value]) =>
      value === undefined
        ? []
        : [[path, { value, isRemoved: this.#removed.has(path) || this.#marked.has(path) }] as const],
    );
    return rows.some(([, { isRemoved }]) => isRemoved) ? new Map(rows) : undefined;
  }
}

export function deletedRows(storage: LogicalStorage, contents: Contents): DeletedRows {
  const removed = [...contents].filter(([, { isRemoved }]) => isRemoved);
  return {
    paths: removed.map(([path]) => path),
    holds: (path) => contents.has(path),
    get: (path) => contents.get(path)?.value ?? storage.get(path),
    decoded(path, decode) {
      const kept = contents.get(path);
      return kept === undefined ? storage.decoded(path, decode) : decode(kept.value);
    },
    putBack(only = () => true) {
      for (const [path, { value }] of removed.filter(([each]) => only(each))) {
        if (storage.get(path) !== undefined) throw nameTaken();
        storage.put(path, value);
      }
    },
  };
}
