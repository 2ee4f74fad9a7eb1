/**
 * Access to the rows of the identity store: JSON with a version, under hidden names in a scope of their own. Rows that
 * requests depend on are cached, decoded, until they change.
 */
import type { BarrierView, DecodedRow, Scope, ViewOptions } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import { fromUtf8, utf8 } from "@strongroom/runtime";
import { type Invalidation, KEY_KIND, type Transaction } from "@strongroom/storage";
import { type CachedFolder, folderSource } from "../common/folder-source.ts";
import { namespaceOf } from "../common/namespace.ts";
import { RangeCache } from "../common/range-cache.ts";
import { StateCache } from "../common/state-cache.ts";
import { type BarrierViews, scopesOf } from "../common/system-scope.ts";

const CACHED_ROWS = 8192;
/** Enough for the 30,000 entities of `npm run bench -- company`, and their groups and shares. */
const WALKED_BYTES = 64 * 1024 * 1024;
const ROW = new JsonRow<object>("an identity row", { version: 1 });

type Watcher = (tx: Transaction, scope: Scope) => ViewOptions["onWrite"];

export class IdentityRows {
  readonly #barrier: BarrierViews;
  readonly #watcher: Watcher | undefined;
  readonly #decodedRows = new StateCache<DecodedRow>("row", CACHED_ROWS);
  readonly #walks = new RangeCache<unknown>(WALKED_BYTES);

  /** `watcher` plans the jobs of the rows that a transaction writes. */
  constructor(barrier: BarrierViews, watcher?: Watcher) {
    this.#watcher = watcher;
    this.#barrier = barrier;
  }

  view(tx: Transaction): BarrierView {
    const scope = scopesOf(namespaceOf(tx)).identity;
    return this.#barrier.view(tx, scope, {
      onWrite: tx.readOnly ? undefined : this.#watcher?.(tx, scope),
      decodedRows: this.#decodedRows,
      listings: this.#barrier.listings,
    });
  }

  /**
   * Yields the decoded rows of a folder of the transaction's namespace, from a cache that does not displace the rows of running
   * requests. `decode` must always be the same for a folder and a `basis`.
   */
  pages<T>(tx: Transaction, folder: Omit<CachedFolder<T>, "view">, basis = ""): AsyncGenerator<readonly T[]> {
    const source = folderSource(tx, { ...folder, view: this.view(tx) });
    return this.#walks.pages({ ...source, basis }) as AsyncGenerator<readonly T[]>;
  }

  onInvalidation(event: Invalidation): void {
    this.#walks.onInvalidation(event);
    if (event.type === "all") this.#decodedRows.clear(event.index);
    else for (const key of event.keys) if (key[0] === KEY_KIND.barrier) this.#decodedRows.invalidate(key, event.index);
  }
}

export function writeJson(view: Pick<BarrierView, "put">, path: string, row: object): void {
  ROW.write(view, path, row);
}

/** Cached; the result must not be changed. */
export function readJson<T extends object>(view: Pick<BarrierView, "decoded">, path: string): T | undefined {
  return ROW.readCached(view, path) as T | undefined;
}

/** Reads past the cache. */
export function readJsonOnce<T extends object>(view: Pick<BarrierView, "get">, path: string): T | undefined {
  return ROW.read(view, path) as T | undefined;
}

export function decodeJson<T extends object>(bytes: Uint8Array): T {
  return ROW.decode(bytes) as T;
}

export function writeText(view: BarrierView, path: string, text: string): void {
  view.put(path, utf8(text));
}

export function readText(view: BarrierView, path: string): string | undefined {
  return view.decoded(path, fromUtf8);
}
