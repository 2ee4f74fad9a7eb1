/**
 * The rows of leases. A lease's own row is stored under its path below its mount, in a separate scope beside the
 * mount's rows, so that it can be listed by prefix and moves with its mount. In addition there is one row in the index
 * of due leases (or among the irrevocable ones) and, for the lease of a secret, one in the index of its token. All are
 * written in one command.
 */
import { createHash } from "node:crypto";
import type { Barrier, BarrierView, Scope } from "@strongroom/barrier";
import { assert, equalBytes, fromHex, fromUtf8, utf8 } from "@strongroom/runtime";
import type { KeyedRow, Transaction } from "@strongroom/storage";
import { ROOT_NAMESPACE_ID } from "../common/system-scope.ts";
import { adjustLeaseCount } from "../quotas/lease-counts.ts";
import { decodeLeaseEntry, encodeLeaseEntry, type LeaseEntry } from "./lease-entry.ts";
import { batchHolder, dueKey, irrevocableKey, type LeaseKeyParts, mountUuidOf, tokenKey } from "./lease-keys.ts";

/** The location of a lease's row, independent of its mount's path. */
export interface LeaseRef {
  readonly mountUuid: string;
  /** The path below the mount; the last segment is the lease's own. */
  readonly path: string;
}

const INDEX_PURPOSE = "lease-index";
const SCOPE_LABEL = utf8("strongroom leases v1");
const LEASE_HASH_BYTES = 16;
/** Scopes are cached, since each new object hashes its names again. */
const CACHED_SCOPES = 10_000;

export class LeaseRows {
  readonly #barrier: Barrier;
  readonly #scopes = new Map<string, { readonly scope: Scope; readonly mountId: Uint8Array }>();

  constructor(barrier: Barrier) {
    this.#barrier = barrier;
  }

  /** Guarded. */
  get(tx: Transaction, ref: LeaseRef): LeaseEntry | undefined {
    const view = this.view(tx, ref.mountUuid);
    const bytes = view.get(ref.path);
    if (bytes === undefined) return undefined;
    return decodeLeaseEntry(bytes, tx.peek(view.storageKey(ref.path))?.revision.index ?? 0);
  }

  /** Adds a new lease. */
  add(tx: Transaction, ref: LeaseRef, entry: LeaseEntry): void {
    const parts = this.#parts(tx, ref);
    this.view(tx, ref.mountUuid).put(ref.path, encodeLeaseEntry(entry), { isNew: true });
    const key = placeOf(entry, parts);
    if (key !== undefined) this.#putIndex(tx, key, ref);
    for (const holder of holdersOf(entry)) this.#putIndex(tx, tokenKey(holder, parts), ref);
  }

  /** `before` is the result of `get` in this transaction. */
  replace(tx: Transaction, ref: LeaseRef, { before, after }: { before: LeaseEntry; after: LeaseEntry }): void {
    const parts = this.#parts(tx, ref);
    this.view(tx, ref.mountUuid).put(ref.path, encodeLeaseEntry(after));
    const key = placeOf(after, parts);
    const old = placeOf(before, parts);
    if (old !== undefined && key !== undefined && equalBytes(old, key)) return;
    if (old !== undefined) tx.delete(old);
    if (key !== undefined) this.#putIndex(tx, key, ref);
  }

  /** `entry` is the result of `get` in this transaction. */
  remove(tx: Transaction, ref: LeaseRef, entry: LeaseEntry): void {
    const parts = this.#parts(tx, ref);
    this.view(tx, ref.mountUuid).delete(ref.path);
    const key = placeOf(entry, parts);
    if (key !== undefined) tx.delete(key);
    adjustLeaseCount(tx, entry.quotaId, -1);
    for (const holder of holdersOf(entry)) tx.delete(tokenKey(holder, parts));
  }

  /** True if `key` is the lease's current row in the index of due leases. */
  isDueAt(tx: Transaction, ref: LeaseRef, { entry, key }: { entry: LeaseEntry; key: Uint8Array }): boolean {
    const place = placeOf(entry, this.#parts(tx, ref));
    return place !== undefined && equalBytes(place, key);
  }

  /** All leases of a mount, by path. */
  view(tx: Transaction, mountUuid: string): BarrierView {
    return this.#barrier.view(tx, this.#scope(mountUuid).scope);
  }

  /** The lease that an index row refers to. */
  refOf({ key, row }: KeyedRow): LeaseRef {
    return { mountUuid: mountUuidOf(key), path: fromUtf8(this.#barrier.openValue(key, INDEX_PURPOSE, row)) };
  }

  #putIndex(tx: Transaction, key: Uint8Array, ref: LeaseRef): void {
    this.#barrier.rows(tx, INDEX_PURPOSE).put(key, utf8(ref.path));
  }

  #parts(tx: Transaction, ref: LeaseRef): LeaseKeyParts {
    const storageKey = this.view(tx, ref.mountUuid).storageKey(ref.path);
    return {
      mountId: this.#scope(ref.mountUuid).mountId,
      leaseHash: storageKey.subarray(storageKey.length - LEASE_HASH_BYTES),
    };
  }

  #scope(mountUuid: string): { readonly scope: Scope; readonly mountId: Uint8Array } {
    let known = this.#scopes.get(mountUuid);
    if (known === undefined) {
      const mountId = fromHex(mountUuid.replaceAll("-", ""));
      known = { scope: leaseScope(mountId), mountId };
      if (this.#scopes.size >= CACHED_SCOPES) this.#scopes.clear();
      this.#scopes.set(mountUuid, known);
    }
    return known;
  }
}

/** Separate from the mount's own scope, which its sweep empties. */
export function leaseScope(mountId: Uint8Array): Scope {
  assert(mountId.length === 16, "a mount's uuid has 16 bytes");
  const hash = createHash("sha256").update(SCOPE_LABEL).update(mountId).digest();
  return { namespaceId: ROOT_NAMESPACE_ID, mountId: new Uint8Array(hash.subarray(0, 16)) };
}

/** The hashes under which the index of tokens lists a lease. */
function holdersOf({ kind, tokenHash, batch }: LeaseEntry): readonly Uint8Array[] {
  return kind === "secret" ? [tokenHash, batch && batchHolder(batch)].filter((hash) => hash !== undefined) : [];
}

function placeOf(entry: LeaseEntry, parts: LeaseKeyParts): Uint8Array | undefined {
  if (entry.isDormant && !entry.force) return undefined;
  return entry.state === "irrevocable" ? irrevocableKey(parts) : dueKey(entry.dueMs, parts);
}
