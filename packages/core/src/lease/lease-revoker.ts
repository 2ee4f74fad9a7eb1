/**
 * Undoes the effects of leases. First one command claims a batch: from then on the leases have ended, and the intent of
 * the external effects is durable. Then the engine's hook is called once for each lease, concurrently. Finally one
 * command deletes the completed leases and reschedules the failed ones. An abandoned claim becomes due again by itself,
 * so the next leader continues; hooks may therefore be called twice and must allow for it.
 */
import { tokenRowKey } from "@strongroom/barrier";
import type { EngineTransactions, HeldLease, PrepareContext } from "@strongroom/logical";
import { asError, assert, type Clock, type Logger, present, StrongroomError, type Timers } from "@strongroom/runtime";
import { LeadershipLostError, type Transaction } from "@strongroom/storage";
import { eachAtMost } from "../background/each-at-most.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { ownerId } from "../common/namespace.ts";
import type { Mount, Mounts, MountTable } from "../mounts/mounts.ts";
import type { LeaseEntry } from "./lease-entry.ts";
import type { LeaseInternals } from "./lease-internals.ts";
import type { FoundLease } from "./lease-manager.ts";
import type { LeaseMetrics } from "./lease-metrics.ts";
import { leaseIdOf, leaseOwner } from "./lease-paths.ts";
import type { LeaseRef, LeaseRows } from "./lease-rows.ts";
import type { TokenExpiry } from "./lease-store.ts";
import type { ParkedLeases } from "./parked-leases.ts";

/** As in Vault: after this many failures a lease is retried only on request. */
const MAX_ATTEMPTS = 6;
/** Delay before the second attempt; it doubles each time. */
const FIRST_RETRY_MS = 10_000;
/** Timeout of an engine's hook for one lease. */
const REVOKE_LIMIT_MS = 30_000;
/** A token's tree is marked long before that; this is for a node that died meanwhile. */
const TOKEN_CLAIM_MS = 60_000;
export const LEASES_PER_COMMAND = 128;
const AT_A_TIME = 32;
const MAX_ERROR_LENGTH = 500;

/** A lease that is due or was requested. */
export interface DueLease {
  readonly ref: LeaseRef;
  /** The row of the index that names it. */
  readonly key: Uint8Array;
}

export interface LeaseRevokerParts {
  readonly rows: LeaseRows;
  readonly internals: LeaseInternals;
  readonly parked: ParkedLeases;
  readonly mounts: Mounts;
  readonly tokens: TokenExpiry;
  /** The context of an engine's hook: a state to read while the hook runs. */
  readonly context: (
    tx: Transaction,
    mount: Mount,
    wait: { readonly deadlineMs: number; readonly signal: AbortSignal },
  ) => PrepareContext;
  readonly metrics: LeaseMetrics;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}

interface EndedLease {
  readonly ref: LeaseRef;
  readonly entry: LeaseEntry;
  readonly mount: Mount | undefined;
  readonly nowMs: number;
}

interface ClaimedLease {
  readonly ref: LeaseRef;
  readonly leaseId: string;
  /** As it was before the claim. */
  readonly entry: LeaseEntry;
  readonly claimedUntilMs: number;
  readonly mount: Mount | undefined;
}

export class LeaseRevoker {
  readonly #parts: LeaseRevokerParts;

  constructor(parts: LeaseRevokerParts) {
    this.#parts = parts;
  }

  /**
   * Revokes due leases of one mount, at most `LEASES_PER_COMMAND`. Resolves when each is undone or postponed. Throws
   * the errors of `LeaderStore.write`.
   */
  async revoke(store: LeaderStore, leases: readonly DueLease[]): Promise<void> {
    assert(leases.length <= LEASES_PER_COMMAND, "a batch of leases fits one command");
    const { claimed, done } = await this.#claim(store, leases);
    this.#parts.metrics.expirations.add(done);
    const outcomes = new Map<ClaimedLease, string>();
    const tokens = claimed.filter(({ entry }) => entry.kind === "token");
    await this.#endTokens(store, tokens);
    const secrets = claimed.filter(({ entry }) => entry.kind === "secret");
    await eachAtMost(AT_A_TIME, secrets, async (lease) => {
      outcomes.set(lease, await this.#undo(store, lease));
    });
    if (outcomes.size > 0) await this.#settle(store, outcomes);
  }

  #claim(
    store: LeaderStore,
    leases: readonly DueLease[],
  ): Promise<{ readonly claimed: readonly ClaimedLease[]; readonly done: number }> {
    return store.write((tx) => {
      const { rows, mounts, metrics } = this.#parts;
      const tables = mounts.all(tx, "write");
      const nowMs = Math.floor(store.nowMs());
      const claimed: ClaimedLease[] = [];
      let done = 0;
      for (const { ref, key } of leases) {
        const entry = rows.get(tx, ref);
        if (entry === undefined || !rows.isDueAt(tx, ref, { entry, key })) {
          // This node's view may have been old. But an index row that still exists and names no lease would be found
          // again and again.
          if (tx.get(key) !== undefined) tx.delete(key);
          continue;
        }
        if (entry.dueMs > nowMs) continue;
        const table = tables.of(ownerId(leaseOwner(ref.path)));
        const mount = table.byUuid.get(ref.mountUuid);
        const outcome = this.#endWithoutClaim(tx, table, { ref, entry, mount, nowMs });
        if (outcome === "deleted") done++;
        if (outcome !== "needs-claim") continue;
        metrics.timeInQueue.observe(nowMs - entry.dueMs);
        claimed.push(this.#claimOne(tx, table, { ref, entry, mount, nowMs }));
      }
      return { claimed, done };
    });
  }

  /** Handles a lease that has no effect to undo, or whose engine cannot read its rows. */
  #endWithoutClaim(
    tx: Transaction,
    table: MountTable,
    { ref, entry, mount, nowMs }: EndedLease,
  ): "deleted" | "parked" | "needs-claim" {
    const { rows, mounts, parked } = this.#parts;
    const namespace = entry.kind === "secret" ? parked.namespaceState(tx, ref) : "open";
    if (namespace === "sealed") {
      parked.park(tx, ref, entry);
      return "parked";
    }
    if (namespace === "open") {
      if (hasEffect(tx, entry, mount)) return "needs-claim";
      if (entry.kind === "secret" && mount?.backend.forget !== undefined) {
        mount.backend.forget(
          mounts.storage(tx, mount),
          this.#held(tx, { ref, entry, leaseId: leaseIdOf(table, ref) }),
          nowMs,
        );
      }
    }
    rows.remove(tx, ref, entry);
    return "deleted";
  }

  #held(tx: Transaction, { ref, entry, leaseId }: FoundLease): HeldLease {
    return {
      leaseId,
      path: ref.path.slice(0, Math.max(0, ref.path.lastIndexOf("/"))),
      issueTimeMs: entry.issueTimeMs,
      expireTimeMs: entry.expireTimeMs,
      incrementSeconds: 0,
      internal: this.#parts.internals.decrypt(tx, ref, entry.internal),
    };
  }

  #claimOne(tx: Transaction, table: MountTable, { ref, entry, mount, nowMs }: EndedLease): ClaimedLease {
    const token = entry.kind === "token";
    const claimedUntilMs = nowMs + (token ? TOKEN_CLAIM_MS : REVOKE_LIMIT_MS + retryMs(entry.attempts + 1));
    const attempts = entry.attempts + 1;
    // A token's own row says whether it has ended: its lease does not change that, unless it was revoked.
    const state = token ? entry.state : "revoking";
    const after: LeaseEntry = { ...entry, state, attempts, claimedUntilMs, dueMs: claimedUntilMs };
    this.#parts.rows.replace(tx, ref, { before: entry, after });
    return { ref, leaseId: leaseIdOf(table, ref), entry, claimedUntilMs, mount };
  }

  /** Ends tokens in one command, or one by one if that fails, so that a damaged token does not block the others. */
  async #endTokens(store: LeaderStore, leases: readonly ClaimedLease[]): Promise<void> {
    const { tokens, metrics, clock } = this.#parts;
    if (leases.length === 0) return;
    const startMs = clock.monotonicMs();
    // A token whose lease was revoked ends at once. Otherwise its own row decides whether it has expired.
    const expired = hashesOf(leases.filter(({ entry }) => entry.state === "live"));
    const revoked = hashesOf(leases.filter(({ entry }) => entry.state !== "live"));
    try {
      if (expired.length > 0) await tokens.expire(store, expired);
      if (revoked.length > 0) await tokens.revoke(store, revoked);
      metrics.expirations.add(leases.length);
    } catch (thrown) {
      const [first, ...others] = leases;
      if (others.length > 0 && !isOver(store, thrown)) {
        for (const lease of leases) await this.#endTokens(store, [lease]);
        return;
      }
      this.#failed(store, present(first, "there is a lease"), thrown);
    }
    const tookMs = clock.monotonicMs() - startMs;
    for (let i = 0; i < leases.length; i++) metrics.revocations.observe(tookMs);
  }

  /** The error message, or "". */
  async #undo(store: LeaderStore, lease: ClaimedLease): Promise<string> {
    const { metrics, clock } = this.#parts;
    const startMs = clock.monotonicMs();
    try {
      await this.#undoSecret(store, lease);
      return "";
    } catch (thrown) {
      return this.#failed(store, lease, thrown);
    } finally {
      metrics.revocations.observe(clock.monotonicMs() - startMs);
    }
  }

  /** Counts and logs a failure. Returns its text for the lease, or throws it if this node no longer leads. */
  #failed(store: LeaderStore, lease: ClaimedLease, thrown: unknown): string {
    const { metrics, logger } = this.#parts;
    if (isOver(store, thrown)) throw thrown;
    const error = asError(thrown);
    metrics.expirationErrors.add();
    logger.warn("a lease could not be revoked; retrying", { lease: lease.leaseId, error });
    // Only errors of this program are known to contain no secret.
    const text = error instanceof StrongroomError ? error.message : "internal error";
    return text.slice(0, MAX_ERROR_LENGTH);
  }

  async #undoSecret(store: LeaderStore, { mount, ...lease }: ClaimedLease): Promise<void> {
    const { clock, timers, context, mounts } = this.#parts;
    if (mount === undefined) throw new RevocationError("this server has no engine for the lease's mount");
    const limit = new AbortController();
    const signal = AbortSignal.any([store.signal, limit.signal]);
    const cancel = timers.after(REVOKE_LIMIT_MS, () => limit.abort());
    try {
      const wait = { deadlineMs: clock.monotonicMs() + REVOKE_LIMIT_MS, signal };
      const transactions: Pick<EngineTransactions, "read" | "write"> = {
        read: (body) => store.read((tx) => body(mounts.storage(tx, mount))),
        write: (body) => store.write((tx) => body(mounts.storage(tx, mount))),
      };
      const work = store.read((tx) =>
        mount.backend.revoke?.({ ...context(tx, mount, wait), ...transactions }, this.#held(tx, lease)),
      );
      await Promise.race([work, aborted(signal)]);
    } finally {
      cancel();
    }
  }

  #settle(store: LeaderStore, outcomes: ReadonlyMap<ClaimedLease, string>): Promise<void> {
    const { rows, metrics, logger } = this.#parts;
    const given: { readonly leaseId: string; readonly error: string; readonly forced: boolean }[] = [];
    return store
      .write((tx) => {
        given.length = 0;
        const nowMs = Math.floor(store.nowMs());
        let done = 0;
        for (const [{ ref, leaseId, claimedUntilMs }, error] of outcomes) {
          const entry = rows.get(tx, ref);
          if (entry === undefined || entry.claimedUntilMs !== claimedUntilMs) continue;
          if (error === "" || entry.force) {
            rows.remove(tx, ref, entry);
            done++;
            if (error !== "") given.push({ leaseId, error, forced: true });
            continue;
          }
          const over = entry.attempts >= MAX_ATTEMPTS;
          const next = over ? ({ state: "irrevocable" } as const) : { dueMs: nowMs + retryMs(entry.attempts) };
          rows.replace(tx, ref, { before: entry, after: { ...entry, ...next, claimedUntilMs: 0, error } });
          if (over) given.push({ leaseId, error, forced: false });
        }
        return done;
      })
      .then((done) => {
        metrics.expirations.add(done);
        for (const { leaseId, error, forced } of given) {
          const what = forced
            ? "deleted a lease by force; its credentials may still be valid"
            : "a lease is irrevocable: it is retried only on request";
          logger.warn(what, { lease: leaseId, reason: error });
        }
      });
  }
}

/** The delay after attempt number `attempts`. */
function retryMs(attempts: number): number {
  return FIRST_RETRY_MS * 2 ** Math.max(0, attempts - 1);
}

/** An engine's hook timed out, or the engine does not exist. */
class RevocationError extends StrongroomError {
  readonly code = "revocation_failed";
}

/** There is nothing to undo for a missing token, or for an engine whose grants have no external effect. */
function hasEffect(tx: Transaction, entry: LeaseEntry, mount: Mount | undefined): boolean {
  if (entry.kind === "secret") return mount === undefined || mount.backend.revoke !== undefined;
  return entry.tokenHash !== undefined && tx.get(tokenRowKey(entry.tokenHash)) !== undefined;
}

function hashesOf(leases: readonly ClaimedLease[]): readonly Uint8Array[] {
  return leases.map(({ entry }) => present(entry.tokenHash, "a token's lease is the token's"));
}

/** True if the leadership that the work belongs to has ended. */
function isOver({ signal }: LeaderStore, thrown: unknown): boolean {
  return thrown instanceof LeadershipLostError || signal.aborted;
}

function aborted(signal: AbortSignal): Promise<never> {
  return new Promise((_resolve, reject) => {
    const fail = (): void =>
      reject(new RevocationError(`the engine did not respond within ${REVOKE_LIMIT_MS / 1000} seconds`));
    if (signal.aborted) fail();
    else signal.addEventListener("abort", fail, { once: true });
  });
}
