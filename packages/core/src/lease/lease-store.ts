/**
 * The leases' interface for the request path: one on-disk index ordered by expiry, by token and by path. All calls
 * except `revokeOf` take part in the caller's transaction, so that a secret and its lease are one command.
 */
import type { HeldLease, Internal } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import type { LeaseEntry } from "./lease-entry.ts";
import type { LeaseRef } from "./lease-rows.ts";
import type { NewLease } from "./new-lease.ts";

export interface FoundLease {
  readonly ref: LeaseRef;
  readonly entry: LeaseEntry;
  /** Its current id; the client's may be from before its mount moved. */
  readonly leaseId: string;
}

export interface Lease extends Omit<NewLease, "origin">, Omit<HeldLease, "path" | "incrementSeconds"> {
  /** Its row, with which `renew` needs no second lookup. */
  readonly found: FoundLease;
}

export interface LeaseStore {
  /**
   * Returns the lease's id, which begins with its path: random, or derived from the token's hash for `kind: "token"`.
   * Throws `QuotaError`.
   */
  register(tx: Transaction, lease: NewLease, options?: { readonly claimedUntilMs: number }): string;
  /**
   * Ends the claim with which a lease was registered: it is `live` from now on, its effect is undone (`revoke`), or
   * there is none (`forget`). `internal` replaces the backend's data. False unless the lease is live afterwards.
   */
  settle(tx: Transaction, leaseId: string, outcome: "live" | "revoke" | "forget", internal?: Internal): boolean;
  /** Undefined if it does not exist or is being revoked. Guarded. */
  lookup(tx: Transaction, leaseId: string): Lease | undefined;
  /** Changes the expiry of a lease, given by its id, or by a row that `tx` has found and not changed since. */
  renew(
    tx: Transaction,
    lease: string | FoundLease,
    to: { readonly expireTimeMs: number; readonly internal?: Internal },
  ): void;
  /** Deletes a lease of any namespace that has no effect to undo, as the sweep of a token does with the token's own. */
  release(tx: Transaction, leaseId: string): void;
  /**
   * Ends all secret leases of a token that is marked `closing`, in commands of their own: none can be renewed after
   * that. Their effects are undone in the background, as for any revoked lease.
   */
  revokeOf(store: LeaderStore, tokenHash: Uint8Array): Promise<void>;
}

/** The expiry worker's interface to the tokens: declared here for the leases, implemented by the token store. */
export interface TokenExpiry {
  /**
   * Marks those tokens `closing`, with their trees, that have expired by the log time, in one command. Their sweep
   * follows. Idempotent.
   */
  expire(store: LeaderStore, tokenHashes: readonly Uint8Array[]): Promise<void>;
  /** Revokes tokens like `expire`, whether they have expired or not. It serves tokens whose leases were revoked. */
  revoke(store: LeaderStore, tokenHashes: readonly Uint8Array[]): Promise<void>;
}
