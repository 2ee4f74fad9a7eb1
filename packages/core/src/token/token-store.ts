/**
 * Tokens by the HMAC of their id: `token ‖ hash` holds the encrypted entry, `accessor ‖ hash` the token's hash. A write
 * guards the row of its own token, so it cannot commit after the token was revoked.
 */

import { accessorRowKey, type Barrier, tokenRowKey } from "@strongroom/barrier";
import { fromUtf8, NO_BYTES, utf8 } from "@strongroom/runtime";
import {
  type Invalidation,
  KEY_KIND,
  mapKey,
  prefixRange,
  type Revision,
  type Row,
  type Transaction,
} from "@strongroom/storage";
import { noteEnd } from "../common/access-end.ts";
import { stateOfImport } from "../common/import-row.ts";
import { namespaceOf, ownerId } from "../common/namespace.ts";
import { RangeCache, type RangeRow } from "../common/range-cache.ts";
import { StateCache } from "../common/state-cache.ts";
import type { Bounds } from "../identity/bounds.ts";
import type { LoginEnds } from "./login-ends.ts";
import { closingOf } from "./token-closing.ts";
import { decodeTokenEntry, encodeTokenEntry, type TokenEntry } from "./token-entry.ts";
import { storedId } from "./token-id.ts";
import { childKey, TOKEN_HASH_BYTES, TOKEN_PREFIX } from "./token-keys.ts";

const TOKEN_PURPOSE = "token";
const ACCESSOR_PURPOSE = "accessor";
const CACHED_TOKENS = 10_000;
/** Enough for the 30,000 tokens of AppRole logins in `npm run bench -- company`. */
const WALKED_BYTES = 96 * 1024 * 1024;
/** The memory of a decoded entry besides its texts. */
const ENTRY_BYTES = 640;
const TOKENS_A_PAGE = 64;
/** Bounds the work of a request. The end of a more distant ancestor reaches a token through the sweep. */
const CHECKED_ANCESTORS = 100;

/** `write` guards the rows that are read. */
export type Mode = "read" | "write";

/** Says by `mapKey` whether an ancestor has ended its descendants, so that a walk over many tokens checks each once. */
export type EndedAncestors = Map<string, boolean>;

export interface StoredToken {
  readonly hash: Uint8Array;
  readonly entry: TokenEntry;
}

interface CachedToken {
  readonly entry: TokenEntry;
  readonly revision: Revision;
}

export class TokenStore {
  readonly #barrier: Barrier;
  readonly #bounds: Bounds | undefined;
  readonly #loginEnds: LoginEnds | undefined;
  readonly #cache = new StateCache<CachedToken>("row", CACHED_TOKENS);
  readonly #walks = new RangeCache<StoredToken>(WALKED_BYTES);

  /** Without `bounds`, every token that has one counts as ended. */
  constructor(barrier: Barrier, bounds?: Bounds, loginEnds?: LoginEnds) {
    this.#barrier = barrier;
    this.#bounds = bounds;
    this.#loginEnds = loginEnds;
  }

  /** The hash under which a token or an accessor is stored. Throws `SealedError`. */
  hash(id: Uint8Array): Uint8Array {
    return this.#barrier.hashTokenId(storedId(id));
  }

  /** The stored entry, whatever the token's state. */
  lookup(tx: Transaction, hash: Uint8Array, mode: Mode): TokenEntry | undefined {
    const rowKey = tokenRowKey(hash);
    const id = mapKey(rowKey);
    const cached = this.#cache.get(tx, id);
    if (cached !== undefined) {
      if (mode === "write") tx.guard(rowKey, cached.revision, id);
      return cached.entry;
    }
    const row = mode === "read" ? tx.peek(rowKey) : tx.get(rowKey);
    if (row === undefined) return undefined;
    const entry = this.openUncached(rowKey, row);
    this.#cache.fill(id, tx, { entry, revision: row.revision });
    return entry;
  }

  /** Works like `unrevoked`, but only for a token whose login has not ended. */
  live(tx: Transaction, hash: Uint8Array, mode: Mode, nowMs: number, known?: EndedAncestors): TokenEntry | undefined {
    const entry = this.unrevoked(tx, hash, mode, nowMs, known);
    return entry === undefined || this.#loginEnds?.hasEnded(tx, entry) ? undefined : entry;
  }

  /**
   * Works like `lookup`, but only for a token that is neither closing nor expired, and has not ended with a bound or an ancestor.
   * Its leases last, even if it is refused.
   */
  unrevoked(
    tx: Transaction,
    hash: Uint8Array,
    mode: Mode,
    nowMs: number,
    known?: EndedAncestors,
  ): TokenEntry | undefined {
    const entry = this.lookup(tx, hash, mode);
    if (entry === undefined || entry.closing || hasExpired(entry, nowMs)) return undefined;
    noteEnd(tx, entry.expireTimeMs);
    if (this.isPastBound(tx, entry, nowMs)) return undefined;
    return this.#endedWithAncestor(tx, entry, mode, nowMs, known) ? undefined : entry;
  }

  /** True if a membership has ended that the token, or one of its creators, has needed. Guarded. */
  isPastBound(tx: Transaction, { origin }: TokenEntry, nowMs: number): boolean {
    if (origin?.bounds === undefined) return false;
    const endMs = this.#bounds?.endOf(tx, origin.bounds) ?? 0;
    noteEnd(tx, endMs);
    return nowMs >= endMs;
  }

  /** Returns the time at which a token ends by itself, with a membership or with an ancestor, if nothing is renewed. */
  endOf(tx: Transaction, entry: TokenEntry): number {
    let endMs = entry.origin?.bounds ? (this.#bounds?.endOf(tx, entry.origin.bounds) ?? 0) : Infinity;
    let at: TokenEntry | undefined = entry;
    for (let distance = 0; at !== undefined && !at.closing && distance <= CHECKED_ANCESTORS; distance++) {
      if (at.expireTimeMs !== 0) endMs = Math.min(endMs, at.expireTimeMs);
      at = at.parentHash && this.lookup(tx, at.parentHash, "read");
    }
    return endMs;
  }

  /** True if a move has brought the token, and the old server still counts its uses. Guarded. */
  awaitsCutOver(tx: Transaction, { move, numUses }: TokenEntry): boolean {
    return numUses > 0 && move !== undefined && stateOfImport(this.#barrier, tx, move) !== "cut-over";
  }

  /** Decodes a token's row, for a walk that must not push the tokens in use out of the cache. */
  openUncached(rowKey: Uint8Array, row: Row): TokenEntry {
    return decodeTokenEntry(this.#barrier.openValue(rowKey, TOKEN_PURPOSE, row));
  }

  /** Yields the stored tokens of all namespaces, whatever their state. They must not be changed. It guards nothing. */
  pages(tx: Transaction): AsyncGenerator<readonly StoredToken[]> {
    const decoded = (key: Uint8Array, row: Row): RangeRow<StoredToken> => ({
      id: mapKey(key),
      value: { hash: Uint8Array.from(key.subarray(TOKEN_PREFIX.length)), entry: this.openUncached(key, row) },
      bytes: ENTRY_BYTES + row.value.length,
    });
    return this.#walks.pages({
      tx,
      prefix: TOKEN_PREFIX,
      async *readAll() {
        let page: RangeRow<StoredToken>[] = [];
        for await (const { key, row } of tx.rows(prefixRange(TOKEN_PREFIX))) {
          if (page.push(decoded(key, row)) < TOKENS_A_PAGE) continue;
          yield page;
          page = [];
        }
        yield page;
      },
      readOne(key) {
        const row = tx.peek(key);
        return row && decoded(key, row);
      },
    });
  }

  /** Updates a stored token. */
  put(tx: Transaction, hash: Uint8Array, entry: TokenEntry): void {
    this.#seal(tx, tokenRowKey(hash), TOKEN_PURPOSE, encodeTokenEntry(entry));
  }

  /** Writes a new token with its accessor, and its index entry under its parent if it has one. */
  create(tx: Transaction, hash: Uint8Array, entry: TokenEntry): void {
    this.put(tx, hash, entry);
    const accessor = utf8(entry.accessor);
    const named = new Uint8Array(TOKEN_HASH_BYTES + accessor.length);
    named.set(hash);
    named.set(accessor, TOKEN_HASH_BYTES);
    this.#seal(tx, accessorRowKey(this.hash(accessor)), ACCESSOR_PURPOSE, named);
    if (entry.parentHash !== undefined) tx.put(childKey(entry.parentHash, hash), 0, NO_BYTES);
  }

  /** Deletes the token's own rows; everything that belongs to it was deleted before. */
  remove(tx: Transaction, hash: Uint8Array, entry: TokenEntry): void {
    tx.delete(tokenRowKey(hash));
    tx.delete(accessorRowKey(this.hash(utf8(entry.accessor))));
    if (entry.parentHash !== undefined) tx.delete(childKey(entry.parentHash, hash));
  }

  /** The hash of the accessor's token, if that belongs to the transaction's namespace. */
  byAccessor(tx: Transaction, accessor: string, mode: Mode): Uint8Array | undefined {
    const rowKey = accessorRowKey(this.hash(utf8(accessor)));
    const row = mode === "read" ? tx.peek(rowKey) : tx.get(rowKey);
    if (row === undefined) return undefined;
    const { hash } = this.openAccessor(rowKey, row);
    const entry = this.lookup(tx, hash, mode);
    return entry !== undefined && ownerId(entry) === namespaceOf(tx).id ? hash : undefined;
  }

  /** `accessor` is empty in a row of the first format; it is then only in the token's entry. */
  openAccessor(rowKey: Uint8Array, row: Row): { readonly hash: Uint8Array; readonly accessor: string } {
    const named = this.#barrier.openValue(rowKey, ACCESSOR_PURPOSE, row);
    return { hash: named.slice(0, TOKEN_HASH_BYTES), accessor: fromUtf8(named.subarray(TOKEN_HASH_BYTES)) };
  }

  onInvalidation(event: Invalidation): void {
    this.#walks.onInvalidation(event);
    if (event.type === "all") {
      this.#cache.clear(event.index);
      return;
    }
    for (const key of event.keys) {
      if (key[0] === KEY_KIND.token) this.#cache.invalidate(key, event.index);
    }
  }

  /** The sweep marks the descendants of an ended token only later, and not at all while the cluster is sealed. */
  #endedWithAncestor(tx: Transaction, entry: TokenEntry, mode: Mode, nowMs: number, known?: EndedAncestors): boolean {
    const hasEnded = (hash: Uint8Array | undefined, distance: number): boolean => {
      if (hash === undefined || distance > CHECKED_ANCESTORS) return false;
      if (known === undefined) return check(hash, distance);
      const id = mapKey(hash);
      return known.getOrInsertComputed(id, () => check(hash, distance));
    };
    const check = (hash: Uint8Array, distance: number): boolean => {
      const ancestor = this.lookup(tx, hash, "read");
      if (ancestor === undefined) return true;
      if (ancestor.closing) return closingOf(tx, hash) === "tree";
      // A renewal moves the expiry without a write to the descendants' rows; a revocation marks these.
      if (mode === "write" && ancestor.expireTimeMs !== 0) this.lookup(tx, hash, "write");
      if (hasExpired(ancestor, nowMs)) return true;
      noteEnd(tx, ancestor.expireTimeMs);
      return hasEnded(ancestor.parentHash, distance + 1);
    };
    return hasEnded(entry.parentHash, 1);
  }

  /** Bypasses `barrier.rows`, so that a request that listed rows can still count its token's use. */
  #seal(tx: Transaction, rowKey: Uint8Array, purpose: string, plaintext: Uint8Array): void {
    const { term, value } = this.#barrier.sealValue(rowKey, purpose, plaintext);
    tx.put(rowKey, term, value);
  }
}

/** Compares an expiry with the log time. A token has expired from the exact moment of its expiry on. */
export function hasExpired(entry: Pick<TokenEntry, "expireTimeMs">, nowMs: number): boolean {
  return entry.expireTimeMs !== 0 && nowMs >= entry.expireTimeMs;
}
