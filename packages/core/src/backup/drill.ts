/** Decrypts the rows of a snapshot as they stream by, and counts them. Memory grows only with the number of mounts. */
import { type Barrier, IntegrityError, scopeKey, UnknownFormatError } from "@strongroom/barrier";
import { toHex } from "@strongroom/runtime";
import {
  decodeRow,
  FIRST_REPLICATED_KIND,
  KEY_KIND,
  makeKey,
  mapKey,
  type Row,
  type TableEntry,
} from "@strongroom/storage";
import { ROOT_NAMESPACE } from "../common/namespace.ts";
import { SYSTEM_SCOPE, scopeOf, scopesOf } from "../common/system-scope.ts";
import { leaseScope } from "../lease/lease-rows.ts";
import type { MountEntry } from "../mounts/mount-entry.ts";
import { FetchedRows } from "./fetched-rows.ts";
import { hasOwnKey, layoutOf } from "./snapshot-layout.ts";

export interface MountContent {
  /** The path from the root namespace. */
  readonly path: string;
  readonly type: string;
  rows: number;
  bytes: number;
  /** The secrets of a KV mount. */
  secrets: number;
  leases: number;
}

export interface DrillReport {
  /** `clear` rows hold positions and indexes, and were never encrypted. `unopened` rows need a namespace's own key. */
  readonly rows: Readonly<Record<"decrypted" | "clear" | "unopened" | "failed", number>>;
  readonly tokens: number;
  readonly namespaces: readonly string[];
  /** The namespaces with a seal of their own, and those below them. */
  readonly unopenedNamespaces: readonly string[];
  /** Without the mounts of unopened namespaces. */
  readonly mounts: readonly MountContent[];
}

/** The purposes under which rows without a hidden name are encrypted, by the kind of their key (docs/formats). */
const PURPOSES: Readonly<Record<number, readonly string[]>> = {
  [KEY_KIND.token]: ["token"],
  [KEY_KIND.accessor]: ["accessor"],
  [KEY_KIND.idempotencyKey]: ["request-id", "request-id-fence"],
  [KEY_KIND.index]: ["lease-index", "job", "lease-task", "request-demand"],
  [KEY_KIND.joinToken]: ["join-origin"],
  [KEY_KIND.feed]: ["change-feed"],
};
const SYSTEM_KEY = scopeKey(SYSTEM_SCOPE);
const LAYOUT_ROW = /^core\/(?:mounts|namespaces)(?:\/\d+)?$/;
const KV_SECRET = /^(?:metadata|plain)\//;

export class Drill {
  readonly #barrier: Barrier;
  readonly #rows = { decrypted: 0, clear: 0, unopened: 0, failed: 0 };
  readonly #layoutRows = new Map<string, Row>();
  /** What to do with each decrypted row, by the `mapKey` of its scope. */
  readonly #counters = new Map<string, (path: string, bytes: number) => void>();
  readonly #unopenedIds = new Set<string>();
  #contents: Omit<DrillReport, "rows" | "tokens"> | undefined;
  #tokens = 0;

  /** `barrier` is open with the snapshot's own keyring. */
  constructor(barrier: Barrier) {
    this.#barrier = barrier;
  }

  /** Takes the rows in the order of their keys, in which the namespaces and mounts precede their contents. */
  async add(entries: readonly TableEntry[]): Promise<void> {
    for (const { key, value } of entries) {
      const kind = key[0] as number;
      const row = kind < FIRST_REPLICATED_KIND ? undefined : decodeRow(value);
      if (row === undefined || row.term === 0) this.#rows.clear++;
      else if (kind !== KEY_KIND.barrier) this.#rows[this.#opens(key, row) ? "decrypted" : "failed"]++;
      else {
        const scope = mapKey(key.subarray(0, SYSTEM_KEY.length));
        if (scope !== mapKey(SYSTEM_KEY)) this.#contents ??= await this.#readLayout();
        this.#rows[this.#addNamed(scope, key, row)]++;
      }
      if (kind === KEY_KIND.token) this.#tokens++;
    }
  }

  async report(): Promise<DrillReport> {
    this.#contents ??= await this.#readLayout();
    return { rows: this.#rows, tokens: this.#tokens, ...this.#contents };
  }

  #opens(key: Uint8Array, row: Row): boolean {
    const kind = key[0] as number;
    // The position of a change is not known when it is encrypted.
    const boundTo = kind === KEY_KIND.feed ? makeKey(KEY_KIND.feed) : key;
    return (PURPOSES[kind] ?? []).some((purpose) =>
      opened(() => this.#barrier.openValue(boundTo, purpose, row).fill(0)),
    );
  }

  #addNamed(scope: string, key: Uint8Array, row: Row): keyof DrillReport["rows"] {
    const namespaceId = toHex(key.subarray(1, 1 + SYSTEM_SCOPE.namespaceId.length));
    if (this.#unopenedIds.has(namespaceId)) return "unopened";
    const named = opened(() => this.#barrier.openNamed(key, row));
    const count = this.#counters.get(scope);
    if (named === undefined) {
      // The scope of a cubbyhole does not name its token's namespace.
      return count === undefined && this.#unopenedIds.size > 0 ? "unopened" : "failed";
    }
    count?.(named.path, named.value.length);
    named.value.fill(0);
    if (this.#contents === undefined && LAYOUT_ROW.test(named.path)) {
      this.#layoutRows.set(mapKey(key), { ...row, value: Uint8Array.from(row.value) });
    }
    return "decrypted";
  }

  async #readLayout(): Promise<Omit<DrillReport, "rows" | "tokens">> {
    const rows = new FetchedRows(async ({ gte: key }) => {
      const row = this.#layoutRows.get(mapKey(key));
      return row === undefined ? [] : [{ key, row }];
    });
    const { tree, mounts } = await layoutOf(rows, this.#barrier);
    const readable = [ROOT_NAMESPACE, ...tree.all].filter((namespace) => !hasOwnKey(namespace));
    const unopened = tree.all.filter(hasOwnKey);
    for (const { id } of unopened) this.#unopenedIds.add(id);
    const contents = readable.flatMap((namespace) => {
      for (const scope of Object.values(scopesOf(namespace))) this.#counters.set(mapKey(scopeKey(scope)), () => {});
      return mounts.of(namespace.id).mounts.map((entry) => this.#contentOf(namespace.path + entry.path, entry));
    });
    return {
      namespaces: tree.all.map(({ path }) => path).sort(),
      unopenedNamespaces: unopened.map(({ path }) => path).sort(),
      mounts: contents.sort((a, b) => (a.path < b.path ? -1 : 1)),
    };
  }

  #contentOf(path: string, entry: MountEntry): MountContent {
    const content = { path, type: entry.type, rows: 0, bytes: 0, secrets: 0, leases: 0 };
    const scope = scopeOf(entry);
    this.#counters.set(mapKey(scopeKey(scope)), (rowPath, bytes) => {
      content.rows++;
      content.bytes += bytes;
      if (entry.type === "kv" && KV_SECRET.test(rowPath)) content.secrets++;
    });
    this.#counters.set(mapKey(scopeKey(leaseScope(scope.mountId))), () => content.leases++);
    return content;
  }
}

/** Undefined if the row does not decrypt. */
function opened<T>(open: () => T): T | undefined {
  try {
    return open();
  } catch (error) {
    if (error instanceof IntegrityError || error instanceof UnknownFormatError) return undefined;
    throw error;
  }
}
