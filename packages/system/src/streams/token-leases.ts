/**
 * Follows the leases of tokens for the streams of a worker. It reads the lease rows themselves and records nothing: a
 * stream begins with the leases that are live, so a client that reconnects to any node sees which of its own are gone.
 */

import { ownerId, readLocally } from "@strongroom/core/common";
import { isTokenKey, type LeaseRows, leaseIdOf, leaseOwner, tokenRange } from "@strongroom/core/lease";
import type { Mounts } from "@strongroom/core/mounts";
import type { StreamBudget } from "@strongroom/core/streams";
import { invalid } from "@strongroom/logical";
import { type Cancel, fromHex, sleep, toHex } from "@strongroom/runtime";
import type { Invalidation, ReplicatedStore, Transaction } from "@strongroom/storage";

export type LeaseNotice =
  | { readonly type: "live" | "ended"; readonly lease_id: string }
  | { readonly type: "bookmark" };

interface TokenLeasesParts {
  readonly store: ReplicatedStore;
  readonly rows: LeaseRows;
  readonly mounts: Mounts;
}

/** Keys are in hexadecimal. A lease is known by its key in the index of its token. */
interface Follower {
  readonly known: Map<string, { readonly rowKey: string; readonly leaseId: string; readonly isLive: boolean }>;
  readonly changed: Set<string>;
  /** True if any lease may have changed. */
  mustScan: boolean;
  /** The log index of the last change. */
  index: number;
  wake: () => void;
  readonly budget: StreamBudget;
  /** The number of leases for which it has drawn memory. */
  drawn: number;
}

/** Bounds the memory of a stream. */
const LEASES_MAX = 10_000;
const LEASES_PER_TURN = 256;
/** The memory for a known lease, and the time to read one. */
const LEASE_BYTES = 512;
const LEASE_MS = 0.02;
/** Clients are promised a message every 10 s. */
const BOOKMARK_MS = 9_000;
/** A snapshot shows a change slightly later than its invalidation arrives. */
const SNAPSHOT_WAIT_MS = 1;

export class TokenLeases {
  readonly #parts: TokenLeasesParts;
  /** The followers by the start of their token's range in the index. */
  readonly #byToken = new Map<string, Set<Follower>>();
  /** The key in the index for the row of each known lease. */
  readonly #byRow = new Map<string, string>();
  #prefixLength = 0;
  #unlisten: Cancel | undefined;

  constructor(parts: TokenLeasesParts) {
    this.#parts = parts;
  }

  /** Yields the live leases, a bookmark, and then each change, with a bookmark every few seconds. Throws `LogicalError`. */
  async *follow(tokenHash: Uint8Array, signal: AbortSignal, budget: StreamBudget): AsyncGenerator<LeaseNotice, void> {
    const { store } = this.#parts;
    const follower: Follower = {
      known: new Map(),
      changed: new Set(),
      mustScan: true,
      index: 0,
      wake: () => {},
      budget,
      drawn: 0,
    };
    const leave = this.#join(toHex(tokenRange(tokenHash).gte), follower);
    signal.addEventListener("abort", () => follower.wake());
    let bookmarkMs = Number.NEGATIVE_INFINITY;
    try {
      while (!signal.aborted) {
        if (readLocally(store, (tx) => tx.appliedIndex) < follower.index) {
          await sleep(store.timers, SNAPSHOT_WAIT_MS);
        } else if (follower.mustScan) {
          await this.#scan(follower, tokenHash);
        } else if (follower.changed.size > 0) {
          await budget.take(Math.min(follower.changed.size, LEASES_PER_TURN) * LEASE_MS);
          // The changes during the wait may not be visible yet.
          yield* readLocally(store, (tx) => (tx.appliedIndex < follower.index ? [] : this.#readChanged(tx, follower)));
        } else if (store.clock.monotonicMs() >= bookmarkMs) {
          bookmarkMs = store.clock.monotonicMs() + BOOKMARK_MS;
          yield { type: "bookmark" };
        } else {
          const { promise, resolve } = Promise.withResolvers<void>();
          follower.wake = resolve;
          await promise.finally(store.timers.after(Math.ceil(bookmarkMs - store.clock.monotonicMs()), resolve));
        }
      }
    } finally {
      leave();
    }
  }

  #join(prefix: string, follower: Follower): () => void {
    const followers = this.#byToken.get(prefix) ?? new Set();
    this.#byToken.set(prefix, followers.add(follower));
    this.#prefixLength = prefix.length;
    this.#unlisten ??= this.#parts.store.onInvalidation((event) => this.#notice(event), "awaited");
    return () => {
      followers.delete(follower);
      for (const key of follower.known.keys()) this.#forget(follower, key);
      if (followers.size === 0) this.#byToken.delete(prefix);
      if (this.#byToken.size > 0) return;
      this.#unlisten?.();
      this.#unlisten = undefined;
    };
  }

  #notice(event: Invalidation): void {
    const touch = (follower: Follower): void => {
      follower.index = event.index;
      follower.wake();
    };
    if (event.type === "all") {
      for (const follower of [...this.#byToken.values()].flatMap((followers) => [...followers])) {
        follower.mustScan = true;
        touch(follower);
      }
      return;
    }
    for (const written of event.keys) {
      const key = isTokenKey(written) ? toHex(written) : this.#byRow.size > 0 && this.#byRow.get(toHex(written));
      if (!key) continue;
      for (const follower of this.#byToken.get(key.slice(0, this.#prefixLength)) ?? []) {
        follower.changed.add(key);
        // A client that does not read must not make the node queue without bound.
        if (follower.changed.size > 2 * follower.drawn + LEASES_PER_TURN) follower.changed.clear();
        follower.mustScan ||= follower.changed.size === 0;
        touch(follower);
      }
    }
  }

  async #scan(follower: Follower, tokenHash: Uint8Array): Promise<void> {
    follower.mustScan = false;
    for (const key of follower.known.keys()) follower.changed.add(key);
    const snapshot = this.#parts.store.localSnapshot();
    const rows = snapshot.iterate(tokenRange(tokenHash));
    try {
      let count = 0;
      for (let some = await rows.next(LEASES_PER_TURN); some.length > 0; some = await rows.next(LEASES_PER_TURN)) {
        count += some.length;
        makeRoom(follower, count);
        for (const { key } of some) follower.changed.add(toHex(key));
      }
    } finally {
      await rows.close();
      snapshot.release();
    }
  }

  #readChanged(tx: Transaction, follower: Follower): LeaseNotice[] {
    const notices: LeaseNotice[] = [];
    let count = 0;
    for (const key of follower.changed) {
      if (count++ === LEASES_PER_TURN) break;
      follower.changed.delete(key);
      const before = follower.known.get(key);
      const now = this.#read(tx, fromHex(key));
      if (now === undefined) this.#forget(follower, key);
      else {
        follower.known.set(key, now);
        this.#byRow.set(now.rowKey, key);
      }
      // A lease is not live while its secret is being created.
      if (now?.isLive && !before?.isLive) notices.push({ type: "live", lease_id: now.leaseId });
      if (before?.isLive && !now?.isLive) notices.push({ type: "ended", lease_id: before.leaseId });
    }
    makeRoom(follower, follower.known.size);
    return notices;
  }

  #read(tx: Transaction, key: Uint8Array): { rowKey: string; leaseId: string; isLive: boolean } | undefined {
    const { rows, mounts } = this.#parts;
    const row = tx.peek(key);
    if (row === undefined) return undefined;
    const ref = rows.refOf({ key, row });
    return {
      rowKey: toHex(rows.view(tx, ref.mountUuid).storageKey(ref.path)),
      leaseId: leaseIdOf(mounts.all(tx, "read").of(ownerId(leaseOwner(ref.path))), ref),
      isLive: rows.get(tx, ref)?.state === "live",
    };
  }

  #forget(follower: Follower, key: string): void {
    const lease = follower.known.get(key);
    follower.known.delete(key);
    if (lease === undefined) return;
    for (const { known } of this.#byToken.get(key.slice(0, this.#prefixLength)) ?? []) if (known.has(key)) return;
    this.#byRow.delete(lease.rowKey);
  }
}

/** Throws `LogicalError` if the follower cannot keep this number of leases. */
function makeRoom(follower: Follower, leases: number): void {
  if (leases > LEASES_MAX) throw invalid(`a token with more than ${LEASES_MAX} leases cannot watch them`);
  if (leases <= follower.drawn) return;
  follower.budget.draw((leases - follower.drawn) * LEASE_BYTES);
  follower.drawn = leases;
}
