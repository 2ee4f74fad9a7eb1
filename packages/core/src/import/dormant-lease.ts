/** The rows of a moved lease. It is in no index of due leases until the cut-over, so nothing here ends it by itself. */
import type { Internal } from "@strongroom/logical";
import { equalBytes } from "@strongroom/runtime";
import type { LeaseEntry } from "../lease/lease-entry.ts";
import { awake } from "../lease/lease-manager.ts";
import type { LeaseRef } from "../lease/lease-rows.ts";
import { adjustLeaseCount } from "../quotas/lease-counts.ts";
import type { ImportScope } from "./imported-kind.ts";

type Terms = Pick<LeaseEntry, "expireTimeMs" | "issueTimeMs" | "lastRenewalMs" | "renewable" | "tokenHash">;

interface NewDormantLease extends Terms, Pick<LeaseEntry, "kind" | "loginRole"> {
  /** The path that its quota is found by, with that of the mount. */
  readonly path: string;
  readonly internal: Internal;
}

/** A quota counts the lease, but cannot refuse a credential that exists already. */
export function addDormantLease(
  scope: ImportScope,
  ref: LeaseRef,
  { path, internal, ...lease }: NewDormantLease,
): void {
  const { services, tx, move } = scope;
  const { leases, leaseQuotas, mounts } = services;
  const quotaId = leaseQuotas.find(tx, mounts.table(tx, "read"), path, lease.loginRole)?.id;
  adjustLeaseCount(tx, quotaId, 1);
  leases.rows.add(tx, ref, {
    ...lease,
    ttlSeconds: 0,
    maxTtlSeconds: 0,
    internal: leases.internals.encrypt(tx, ref, internal),
    state: "live",
    dueMs: lease.expireTimeMs,
    claimedUntilMs: 0,
    attempts: 0,
    error: "",
    force: false,
    madeAtIndex: 0,
    quotaId,
    move,
    isDormant: true,
  });
}

/** `before` is the guarded entry. A revocation that waits for the cut-over is taken back. */
export function updateDormantLease(
  { services, tx }: ImportScope,
  ref: LeaseRef,
  before: LeaseEntry,
  terms: Terms,
): void {
  const { rows } = services.leases;
  const after = { ...before, ...terms, state: "live", force: false, error: "", dueMs: terms.expireTimeMs } as const;
  if (equalBytes(before.tokenHash ?? NO_TOKEN, after.tokenHash ?? NO_TOKEN)) {
    rows.replace(tx, ref, { before, after });
    return;
  }
  rows.remove(tx, ref, before);
  adjustLeaseCount(tx, after.quotaId, 1);
  rows.add(tx, ref, after);
}

export function wakeLease({ services, tx }: ImportScope, ref: LeaseRef): void {
  const before = services.leases.rows.get(tx, ref);
  if (before?.isDormant) services.leases.rows.replace(tx, ref, { before, after: awake(before) });
}

const NO_TOKEN = new Uint8Array(0);
