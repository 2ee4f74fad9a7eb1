/**
 * Undoes the effects of leases. First one command claims a batch: from then on the leases have ended, and the intent of
 * the external effects is durable. Then the engine's hook is called once for each lease, concurrently. Finally one
 * command deletes the completed leases and reschedules the failed ones. An abandoned claim becomes due again by itself,
 * so the next leader continues; hooks may therefore be called twice and must allow for it.
 */
import { tokenRowKey } from "@strongroom/barrier";
import {
  type EngineTransactions,
  type HeldLease,
  type PrepareContext,
  presentAt,
  type Times,
} from "@strongroom/logical";
import { asError, assert, present, type RuntimeParts, StrongroomError } from "@strongroom/runtime";
import { LeadershipLostError, type Transaction } from "@strongroom/storage";
import { eachAtMost } from "../background/each-at-most.ts";
import { releaseOf } from "../background/hold.ts";
import type { Lane } from "../background/lanes.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { ownerId } from "../common/namespace.ts";
import type { Mount, MountTable } from "../mounts/mount-table.ts";
import type { LaneHealth } from "./lane-health.ts";
import type { LeaseEntry } from "./lease-entry.ts";
import type { LeaseManagerParts } from "./lease-manager.ts";
import { leaseIdOf, leaseOwner } from "./lease-paths.ts";
import type { LeaseRef } from "./lease-rows.ts";
import type { FoundLease, TokenExpiry } from "./lease-store.ts";
import { OBSTACLES, type Obstacle, type ParkedLeases } from "./parked-leases.ts";
import { storeWarnings } from "./revocation-warnings.ts";

/** As in Vault: after this many failures a lease is listed as irrevocable. `LeaseRetrier` goes on trying. */
const MAX_ATTEMPTS = 6;
/** Delay before the second attempt; it doubles each time. */
const FIRST_RETRY_MS = 10_000;
/** Timeout of an engine's hook for one lease. */
const REVOKE_LIMIT_MS = 30_000;
/** A token's tree is marked long before that; this is for a node that died meanwhile. */
const TOKEN_CLAIM_MS = 60_000;
export const LONGEST_RETRY_MS: number = retryMs(MAX_ATTEMPTS - 1);
/** A lease that has failed, and is not irrevocable yet, is due within this time, also during its next attempt. */
export const RETRY_WITHIN_MS: number = REVOKE_LIMIT_MS + LONGEST_RETRY_MS;
const LEASES_PER_COMMAND = 128;
const AT_A_TIME = 32;
const MAX_ERROR_LENGTH = 500;

/** A lease that is due or was requested. */
export interface DueLease {
  readonly ref: LeaseRef;
  /** The row of the index that names it. */
  readonly key: Uint8Array;
  readonly lane: Lane;
}

export interface LeaseRevokerParts
  extends RuntimeParts,
    Pick<LeaseManagerParts, "rows" | "internals" | "mounts" | "metrics"> {
  readonly parked: ParkedLeases;
  readonly health: LaneHealth;
  readonly tokens: TokenExpiry;
  /** The context of an engine's hook: a state to read while the hook runs. */
  readonly context: (
    tx: Transaction,
    mount: Mount,
    wait: { readonly deadlineMs: number; readonly signal: AbortSignal },
  ) => PrepareContext;
  /** Called when leases of a mount were processed. */
  readonly onWorked: (mountUuid: string) => void;
}

interface EndedLease {
  readonly ref: LeaseRef;
  readonly entry: LeaseEntry;
  readonly mount: Mount | undefined;
  readonly nowMs: number;
}

/** How a lease that needs no call of its engine has ended. `dropped`: its credential may stay valid. */
type Ending = "deleted" | "dropped" | Obstacle;

interface Claim {
  readonly claimed: readonly ClaimedLease[];
  readonly ended: readonly { readonly leaseId: string; readonly ending: Ending }[];
}

interface ClaimedLease extends FoundLease {
  readonly lane: Lane;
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
   * Revokes a batch of due leases of one lane. Resolves when each is undone or postponed. Throws
   * the errors of `LeaderStore.write`.
   */
  async revoke(store: LeaderStore, leases: readonly DueLease[]): Promise<void> {
    assert(leases.length <= LEASES_PER_COMMAND, "a batch of leases fits one command");
    const { claimed, ended } = await this.#claim(store, leases);
    for (const { leaseId, ending } of ended) this.#report(leaseId, ending);
    const outcomes = new Map<ClaimedLease, string>();
    const tokens = claimed.filter(({ entry }) => entry.kind === "token");
    await this.#endTokens(store, tokens);
    const secrets = claimed.filter(({ entry }) => entry.kind === "secret");
    const warnings: string[] = [];
    await eachAtMost(AT_A_TIME, secrets, async (lease) => {
      outcomes.set(lease, await this.#undo(store, lease, warnings));
    });
    // Before the leases are deleted, which a request may be waiting for. The leases of a lane have one mount.
    const mount = secrets[0]?.mount;
    if (mount !== undefined && warnings.length > 0)
      await store.write((tx) => storeWarnings(this.#parts.mounts.storage(tx, mount), warnings, store.nowMs()));
    if (outcomes.size > 0) await this.#settle(store, outcomes);
    this.#parts.onWorked(present(leases[0], "a batch has a lease").ref.mountUuid);
  }

  /** Tries a failed revocation once more, outside of its schedule. A failure changes nothing but the lease's error. */
  async probe(store: LeaderStore, ref: LeaseRef): Promise<void> {
    const { rows, mounts, parked, metrics, onWorked } = this.#parts;
    const lease = await store.read((tx): ClaimedLease | undefined => {
      const entry = rows.get(tx, ref);
      if (entry === undefined || entry.error === "" || entry.claimedUntilMs > store.nowMs()) return undefined;
      if (parked.obstacleOf(tx, ref) !== undefined) return undefined;
      const table = mounts.all(tx, "read").of(ownerId(leaseOwner(ref.path)));
      const mount = table.byUuid.get(ref.mountUuid);
      return { ref, entry, mount, lane: this.laneOf(tx, ref), leaseId: leaseIdOf(table, ref), claimedUntilMs: 0 };
    });
    if (lease === undefined) return;
    const error = await this.#undo(store, lease);
    if (error === lease.entry.error) return;
    await store.write((tx) => {
      const entry = rows.get(tx, ref);
      if (entry === undefined) return;
      if (error === "") rows.remove(tx, ref, entry);
      else if (entry.error !== "") rows.replace(tx, ref, { before: entry, after: { ...entry, error } });
    });
    if (error !== "") return;
    metrics.expirations.add();
    onWorked(ref.mountUuid);
  }

  /** The lane of a lease: its mount's, unless the engine names a connection. */
  laneOf(tx: Transaction, ref: LeaseRef): Lane {
    const tenant = ownerId(leaseOwner(ref.path));
    const name = `${ref.mountUuid}/${this.#connectionOf(tx, tenant, ref)}`;
    return { name, tenant, width: 1, batchSize: LEASES_PER_COMMAND };
  }

  /** True if `test` holds for a lease of the mount, in any state. */
  async someLease(store: LeaderStore, mountUuid: string, test: (lease: HeldLease) => boolean): Promise<boolean> {
    const { rows, mounts } = this.#parts;
    let after: Uint8Array | undefined;
    do {
      const found = await store.read(async (tx) => {
        const page = await rows.view(tx, mountUuid).walk("", { after, limit: LEASES_PER_COMMAND });
        const holds = page.some(({ path }) => {
          const ref = { mountUuid, path };
          const entry = rows.get(tx, ref);
          return (
            entry?.kind === "secret" &&
            test(this.#held(tx, { ref, entry, leaseId: leaseIdOf(mounts.table(tx, "read"), ref) }))
          );
        });
        return { holds, last: page.at(-1)?.storageKey };
      });
      if (found.holds) return true;
      after = found.last;
    } while (after !== undefined);
    return false;
  }

  #connectionOf(tx: Transaction, tenant: string, ref: LeaseRef): string {
    const { rows, mounts } = this.#parts;
    const table = mounts.all(tx, "read").of(tenant);
    const backend = table.byUuid.get(ref.mountUuid)?.backend;
    if (backend?.laneOf === undefined) return "";
    try {
      const entry = rows.get(tx, ref);
      return entry === undefined ? "" : backend.laneOf(this.#held(tx, { ref, entry, leaseId: leaseIdOf(table, ref) }));
    } catch {
      // The lease is sealed or damaged. Its claim finds that out, and fails in no other mount's lane.
      return "";
    }
  }

  #report(leaseId: string, ending: Ending): void {
    const { metrics, logger } = this.#parts;
    if (ending === "deleted" || ending === "dropped") metrics.expirations.add();
    if (ending === "dropped") {
      logger.warn("deleted a lease without revoking it; its credentials may still be valid", { lease: leaseId });
    } else if (ending !== "deleted") {
      const fields = { lease: leaseId, reason: OBSTACLES[ending] };
      logger.warn("a lease has ended and cannot be revoked yet; its credentials may still be valid", fields);
    }
  }

  #claim(store: LeaderStore, leases: readonly DueLease[]): Promise<Claim> {
    return store.write((tx) => {
      const { rows, mounts, metrics } = this.#parts;
      const tables = mounts.all(tx, "read");
      const nowMs = Math.floor(store.nowMs());
      const presentMs = (): number => presentAt(store, nowMs);
      const claimed: ClaimedLease[] = [];
      const ended: Claim["ended"][number][] = [];
      for (const { ref, key, lane } of leases) {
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
        const ending = this.#endWithoutClaim(tx, table, { ref, entry, mount, nowMs, presentMs });
        if (ending !== undefined) {
          ended.push({ leaseId: ending === "deleted" ? "" : leaseIdOf(table, ref), ending });
          continue;
        }
        metrics.timeInQueue.observe(nowMs - entry.dueMs);
        claimed.push({ ...this.#claimOne(tx, table, { ref, entry, mount, nowMs }), lane });
      }
      return { claimed, ended };
    });
  }

  /** Handles a lease that has no effect to undo, or that this node cannot revoke. Undefined for any other lease. */
  #endWithoutClaim(
    tx: Transaction,
    table: MountTable,
    { ref, entry, mount, nowMs, presentMs }: EndedLease & Times,
  ): Ending | undefined {
    const { rows, mounts, parked } = this.#parts;
    const obstacle = entry.kind === "secret" ? parked.obstacleOf(tx, ref) : undefined;
    if (obstacle === "sealed" || ((obstacle === "no-engine" || obstacle === "held") && !entry.force)) {
      parked.park(tx, ref, entry, obstacle);
      return obstacle;
    }
    if (entry.isDormant) {
      // It was forced before the cut-over, and stays the old server's.
      if (mount !== undefined && obstacle !== "discarded") {
        const internal = this.#parts.internals.decrypt(tx, ref, entry.internal);
        mount.backend.importedLeases?.remove?.(mounts.storage(tx, mount), internal);
      }
      rows.remove(tx, ref, entry);
      return "dropped";
    }
    if (obstacle === undefined) {
      if (hasEffect(tx, entry, mount)) {
        if (!belongsToOriginal(tx, entry)) return undefined;
        rows.remove(tx, ref, entry);
        return "deleted";
      }
      if (entry.kind === "secret" && mount?.backend.forget !== undefined) {
        mount.backend.forget(
          mounts.storage(tx, mount),
          this.#held(tx, { ref, entry, leaseId: leaseIdOf(table, ref) }),
          { nowMs, presentMs },
        );
      }
    }
    rows.remove(tx, ref, entry);
    return obstacle === undefined ? "deleted" : "dropped";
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

  #claimOne(tx: Transaction, table: MountTable, { ref, entry, mount, nowMs }: EndedLease): Omit<ClaimedLease, "lane"> {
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

  /** Returns the error message, or "". The engine's warnings are logged, and added to `warnings`. */
  async #undo(store: LeaderStore, lease: ClaimedLease, warnings: string[] = []): Promise<string> {
    const { metrics, clock, health } = this.#parts;
    const startMs = clock.monotonicMs();
    try {
      await this.#undoSecret(store, lease, warnings);
      health.succeeded(lease.lane, lease.ref);
      return "";
    } catch (thrown) {
      health.failed(lease.lane, lease.ref);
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

  async #undoSecret(store: LeaderStore, { mount, ...lease }: ClaimedLease, warnings: string[]): Promise<void> {
    const { clock, timers, context, mounts, logger } = this.#parts;
    assert(mount !== undefined, "a lease without an engine is parked");
    const limit = new AbortController();
    const signal = AbortSignal.any([store.signal, limit.signal]);
    const cancel = timers.after(REVOKE_LIMIT_MS, () => limit.abort());
    try {
      const wait = { deadlineMs: clock.monotonicMs() + REVOKE_LIMIT_MS, signal };
      const transactions: Pick<EngineTransactions, "read" | "write" | "warn"> = {
        warn(text) {
          logger.warn(text, { lease: lease.leaseId });
          warnings.push(text);
        },
        read: (body) => store.read((tx) => body(mounts.storage(tx, mount))),
        write: (body) => store.write((tx) => body(mounts.storage(tx, mount))),
      };
      const work = store.read((tx) =>
        mount.backend.revoke?.({ ...context(tx, mount, wait), ...transactions, timers }, this.#held(tx, lease)),
      );
      await Promise.race([work, aborted(signal)]);
    } finally {
      cancel();
    }
  }

  async #settle(store: LeaderStore, outcomes: ReadonlyMap<ClaimedLease, string>): Promise<void> {
    const { rows, metrics, logger } = this.#parts;
    const given: { readonly leaseId: string; readonly error: string; readonly forced: boolean }[] = [];
    const removed = await store.write((tx) => {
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
        if (entry.attempts === MAX_ATTEMPTS) given.push({ leaseId, error, forced: false });
      }
      return done;
    });
    metrics.expirations.add(removed);
    for (const { leaseId, error, forced } of given) {
      const what = forced
        ? "deleted a lease by force; its credentials may still be valid"
        : "a lease is irrevocable for now; it is retried until its revocation works";
      logger.warn(what, { lease: leaseId, reason: error });
    }
  }
}

/** The delay after attempt number `attempts`. */
function retryMs(attempts: number): number {
  return FIRST_RETRY_MS * 2 ** Math.max(0, Math.min(attempts, MAX_ATTEMPTS - 1) - 1);
}

/** An engine's hook timed out. */
class RevocationError extends StrongroomError {
  readonly code = "revocation_failed";
}

/** There is nothing to undo for a missing token, or for an engine whose grants have no external effect. */
function hasEffect(tx: Transaction, entry: LeaseEntry, mount: Mount | undefined): boolean {
  if (entry.kind === "secret") return mount?.backend.revoke !== undefined;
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

/** True for a credential that a test copy has inherited. The original may still use it, and revokes it itself. */
function belongsToOriginal(tx: Transaction, { kind, issueTimeMs }: LeaseEntry): boolean {
  const release = kind === "secret" ? releaseOf(tx) : undefined;
  return release?.role === "copy" && issueTimeMs <= release.inheritedUntilMs;
}
