/**
 * Leases by id, for the request path and the endpoints. Revoking a lease only marks it here and moves it to the front
 * of the due ones; the leader's expiry worker undoes its effect (`lease-revoker.ts`).
 */
import type { Barrier } from "@strongroom/barrier";
import { beforeCutOver, type Internal, type LogicalError, refused } from "@strongroom/logical";
import { assert, type Entropy, fromUtf8, present, toHex } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import { randomBase62 } from "../common/base62.ts";
import { stateOfImport } from "../common/import-row.ts";
import { namespaceOf, ownerId } from "../common/namespace.ts";
import { rangePages } from "../common/pages.ts";
import type { Bounds } from "../identity/bounds.ts";
import type { MountTable } from "../mounts/mount-table.ts";
import type { Mounts } from "../mounts/mounts.ts";
import type { LeaseQuotas } from "../quotas/lease-quotas.ts";
import type { LeaseEntry } from "./lease-entry.ts";
import type { LeaseInternals } from "./lease-internals.ts";
import { tokenRange } from "./lease-keys.ts";
import type { LeaseMetrics } from "./lease-metrics.ts";
import { leaseIdOf, leaseOwner, leaseSuffix, refsOf } from "./lease-paths.ts";
import type { LeaseRows } from "./lease-rows.ts";
import type { FoundLease, Lease, LeaseStore } from "./lease-store.ts";
import type { NewLease } from "./new-lease.ts";

const ID_LENGTH = 24;
const LEASES_PER_PAGE = 256;

export interface LeaseManagerParts {
  readonly barrier: Barrier;
  readonly rows: LeaseRows;
  readonly internals: LeaseInternals;
  readonly mounts: Mounts;
  readonly leaseQuotas: LeaseQuotas;
  readonly bounds: Bounds;
  readonly entropy: Entropy;
  readonly metrics: LeaseMetrics;
  /** The log time. */
  readonly nowMs: () => number;
}

export class LeaseManager implements LeaseStore {
  readonly #parts: LeaseManagerParts;

  constructor(parts: LeaseManagerParts) {
    this.#parts = parts;
  }

  register(tx: Transaction, lease: NewLease, options?: { readonly claimedUntilMs: number }): string {
    const { rows, mounts, leaseQuotas, entropy, metrics, nowMs } = this.#parts;
    mounts.guard(tx, lease.mountUuid);
    const table = mounts.table(tx, "read");
    const mountPath = mountPathOf(table, lease.mountUuid);
    const { kind, tokenHash, loginRole, batch } = lease;
    const { bounds } = lease.origin;
    const path = lease.path.replace(/\/$/, "");
    // A lease that has ended already is registered only to be revoked, which no quota may prevent.
    const quotaId = lease.expireTimeMs > nowMs() ? leaseQuotas.admit(tx, table, path, loginRole) : undefined;
    (kind === "token" ? metrics.registeredAuth : metrics.registered).add();
    const own =
      kind === "token"
        ? `h${toHex(present(tokenHash, "a token's lease is the token's"))}`
        : fromUtf8(randomBase62(entropy, ID_LENGTH));
    const leaseId = `${path}/${own}${leaseSuffix(namespaceOf(tx))}`;
    assert(leaseId.startsWith(mountPath), "a lease's path begins with its mount's, so that it can be found");
    const expireTimeMs = Math.ceil(lease.expireTimeMs);
    const ref = { mountUuid: lease.mountUuid, path: leaseId.slice(mountPath.length) };
    rows.add(tx, ref, {
      kind,
      tokenHash,
      issueTimeMs: Math.floor(lease.issueTimeMs),
      expireTimeMs,
      lastRenewalMs: 0,
      renewable: lease.renewable,
      ttlSeconds: lease.ttlSeconds ?? 0,
      maxTtlSeconds: lease.maxTtlSeconds ?? 0,
      internal: this.#parts.internals.encrypt(tx, ref, lease.internal),
      // A claimed lease belongs to this node, which is revoking it: no other node touches it until the claim expires.
      state: options === undefined ? "live" : "revoking",
      dueMs: options?.claimedUntilMs ?? expireTimeMs,
      claimedUntilMs: options?.claimedUntilMs ?? 0,
      attempts: 0,
      error: "",
      force: false,
      madeAtIndex: 0,
      quotaId,
      loginRole,
      batch,
      origin: kind === "secret" ? storedOrigin(lease.origin) : undefined,
    });
    if (bounds !== undefined) this.#parts.bounds.bind(tx, bounds, leaseId);
    return leaseId;
  }

  settle(tx: Transaction, leaseId: string, outcome: "live" | "revoke" | "forget", internal?: Internal): boolean {
    const { rows, internals, nowMs } = this.#parts;
    const found = this.find(tx, leaseId, "write");
    // The claim has lapsed, and the leader has begun to revoke the lease.
    if (found === undefined || found.entry.state !== "revoking" || found.entry.attempts > 0) return false;
    const { ref, entry } = found;
    if (outcome === "forget") {
      rows.remove(tx, ref, entry);
      return false;
    }
    // A forced revocation in the meantime includes this lease.
    const live = outcome === "live" && !entry.force;
    const after = live ? ({ state: "live", dueMs: entry.expireTimeMs } as const) : { dueMs: Math.floor(nowMs()) };
    const amended = internal && { internal: internals.encrypt(tx, ref, internal) };
    rows.replace(tx, ref, { before: entry, after: { ...entry, ...after, ...amended, claimedUntilMs: 0 } });
    return live;
  }

  lookup(tx: Transaction, leaseId: string): Lease | undefined {
    const found = this.find(tx, leaseId, "write");
    if (found === undefined || found.entry.state !== "live") return undefined;
    const { entry, ref } = found;
    return {
      found,
      leaseId: found.leaseId,
      kind: entry.kind,
      path: found.leaseId.slice(0, found.leaseId.lastIndexOf("/")),
      mountUuid: ref.mountUuid,
      tokenHash: entry.tokenHash,
      issueTimeMs: entry.issueTimeMs,
      expireTimeMs: entry.expireTimeMs,
      renewable: entry.renewable,
      internal: this.#parts.internals.decrypt(tx, ref, entry.internal),
      ttlSeconds: entry.ttlSeconds,
      maxTtlSeconds: entry.maxTtlSeconds,
      loginRole: entry.loginRole,
    };
  }

  renew(
    tx: Transaction,
    lease: string | FoundLease,
    to: { readonly expireTimeMs: number; readonly internal?: Internal; readonly renewable?: boolean },
  ): void {
    const found = typeof lease === "string" ? this.find(tx, lease, "write") : lease;
    if (found === undefined || found.entry.state !== "live") throw unknownLease();
    const { rows, nowMs, metrics } = this.#parts;
    metrics.renewals.add();
    const { ref, entry } = found;
    const expireTimeMs = Math.ceil(to.expireTimeMs);
    rows.replace(tx, ref, {
      before: entry,
      after: {
        ...entry,
        expireTimeMs,
        dueMs: expireTimeMs,
        lastRenewalMs: Math.floor(nowMs()),
        internal: to.internal === undefined ? entry.internal : this.#parts.internals.encrypt(tx, ref, to.internal),
        renewable: to.renewable ?? entry.renewable,
      },
    });
  }

  release(tx: Transaction, leaseId: string): void {
    const table = this.#parts.mounts.all(tx, "read").of(ownerId(leaseOwner(leaseId)));
    const found = this.#findIn(tx, table, leaseId);
    if (found !== undefined) this.#parts.rows.remove(tx, found.ref, found.entry);
  }

  async revokeOf(store: LeaderStore, tokenHash: Uint8Array, only?: (entry: LeaseEntry) => boolean): Promise<void> {
    const { rows } = this.#parts;
    for await (const page of rangePages(tokenRange(tokenHash), (rest) => store.rows(rest, LEASES_PER_PAGE))) {
      await store.write((tx) => {
        for (const row of page) {
          const ref = rows.refOf(row);
          const entry = rows.get(tx, ref);
          if (entry?.state === "live" && only?.(entry) !== false) this.queue(tx, { ref, entry }, { force: false });
        }
      });
    }
  }

  /** Finds a lease of the transaction's namespace, in any state; guarded. */
  find(tx: Transaction, leaseId: string, mode: "read" | "write"): FoundLease | undefined {
    const { mounts } = this.#parts;
    const table = mounts.table(tx, "read");
    const found = this.#findIn(tx, table, leaseId) ?? this.#findMoved(tx, table, leaseId);
    // The absence of a lease depends on the paths of all mounts.
    if (found === undefined) mounts.table(tx, mode);
    return found;
  }

  /** Returns the user that the lease stands for in another system, if its engine names one. */
  usernameOf(tx: Transaction, { ref, entry }: FoundLease): string | undefined {
    const { mounts, internals } = this.#parts;
    const backend = mounts.table(tx, "read").byUuid.get(ref.mountUuid)?.backend;
    return backend?.usernameOf?.({ internal: internals.decrypt(tx, ref, entry.internal) });
  }

  /** True if a move has brought the lease, and the old server still renews and revokes it. Guarded. */
  awaitsCutOver(tx: Transaction, { isDormant, move = "" }: LeaseEntry): boolean {
    return isDormant === true && stateOfImport(this.#parts.barrier, tx, move) !== "cut-over";
  }

  /** The id that the old server has given to a lease lacks the suffix of its namespace here. */
  #findMoved(tx: Transaction, table: MountTable, leaseId: string): FoundLease | undefined {
    const suffix = leaseSuffix(namespaceOf(tx));
    const found = suffix === "" ? undefined : this.#findIn(tx, table, leaseId + suffix);
    return found?.entry.move === undefined ? undefined : { ...found, leaseId: found.leaseId.slice(0, -suffix.length) };
  }

  #findIn(tx: Transaction, table: MountTable, leaseId: string): FoundLease | undefined {
    const { rows } = this.#parts;
    for (const ref of refsOf(table, leaseId)) {
      const entry = rows.get(tx, ref);
      if (entry === undefined) continue;
      this.#parts.mounts.guard(tx, ref.mountUuid);
      return { ref, entry, leaseId: leaseIdOf(table, ref) };
    }
    return undefined;
  }

  /**
   * Ends a lease with this command: it can no longer be renewed, and the leader undoes its effect as soon as possible.
   * `force`: the lease is deleted even if that fails. False if there was nothing to change.
   */
  queue(
    tx: Transaction,
    { ref, entry }: Pick<FoundLease, "ref" | "entry">,
    options: { readonly force: boolean },
  ): boolean {
    const nowMs = this.#parts.nowMs();
    const force = entry.force || options.force;
    if (entry.isDormant) {
      if (entry.force) return false;
      const ended = { ...entry, state: "revoking", dueMs: Math.floor(nowMs), force } as const;
      // To end a token changes nothing outside.
      const mustWait = entry.kind === "secret" && this.awaitsCutOver(tx, entry);
      const after = mustWait ? { ...ended, error: beforeCutOver("revokes this lease") } : awake(ended);
      this.#parts.rows.replace(tx, ref, { before: entry, after });
      return true;
    }
    // The worker that has claimed it records the result; then it is tried again or deleted.
    const claimed = entry.state === "revoking" && entry.claimedUntilMs > nowMs;
    const waits = entry.state === "revoking" && entry.attempts === 0;
    if ((claimed || waits) && force === entry.force) return false;
    const queued: Partial<LeaseEntry> = claimed
      ? {}
      : { state: "revoking", dueMs: Math.floor(nowMs), attempts: 0, error: "" };
    this.#parts.rows.replace(tx, ref, { before: entry, after: { ...entry, ...queued, force } });
    return true;
  }
}

/** Returns a dormant lease as one of this cluster. */
export function awake(entry: LeaseEntry): LeaseEntry {
  return { ...entry, isDormant: undefined, error: "" };
}

/** The error for a lease that does not exist or has ended. */
export function unknownLease(): LogicalError {
  return refused("invalid lease");
}

function mountPathOf(table: MountTable, uuid: string): string {
  if (uuid === table.token.entry.uuid) return table.token.entry.path;
  return present(table.byUuid.get(uuid), "a lease is made by a mount of the table").entry.path;
}

/** The creators let an offboarding find a lease whose revocation has outlasted its token. */
function storedOrigin({ bounds, creator, credentialOwner }: NewLease["origin"]): LeaseEntry["origin"] {
  if (creator !== undefined) return { bounds, creator, credentialOwner };
  return bounds && { bounds };
}
