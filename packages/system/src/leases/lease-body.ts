/** Shared by the lease endpoints: where the lease id is, the format of a lease, and the wait for its revocation. */

import { secondsLeft } from "@strongroom/core/common";
import type { FoundLease, LeaseEntry, LeaseRef, Leases } from "@strongroom/core/lease";
import type { JsonMembers } from "@strongroom/core/request";
import { formatTimestamp, invalid, type Normalizer } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import type { Revocation } from "./await-revocation.ts";

const MAX_ID_LENGTH = 8192;

/** The declarations of a path that ends in a lease's id, which may have blanks around it and names within it. */
export const LEASE_ID_IN_PATH: {
  readonly names: { readonly url_lease_id: Normalizer };
  readonly mountedPath: string;
} = { names: { url_lease_id: (id) => id.trim() }, mountedPath: "url_lease_id" };

/** Reads the id from the path or the body. Throws `LogicalError`. */
export function leaseIdOf(inPath: string | undefined, inBody: string | undefined): string {
  const leaseId = (inPath || inBody || "").trim();
  if (leaseId === "") throw invalid("lease_id must be specified");
  if (leaseId.length > MAX_ID_LENGTH) throw invalid("invalid lease");
  return leaseId;
}

export function leaseBody({ entry, leaseId }: FoundLease, nowMs: number): JsonMembers {
  const live = entry.state === "live";
  return {
    expire_time: formatTimestamp(entry.expireTimeMs),
    id: leaseId,
    issue_time: formatTimestamp(entry.issueTimeMs),
    last_renewal: entry.lastRenewalMs === 0 ? null : formatTimestamp(entry.lastRenewalMs),
    renewable: live && entry.renewable,
    ...(live ? {} : { revoke_error: entry.error, state: entry.state }),
    ttl: live ? secondsLeft(entry.expireTimeMs, nowMs) : 0,
  };
}

/** The progress of one lease's revocation. */
export function revocationOf(tx: Transaction, { rows }: Leases, ref: LeaseRef): Revocation {
  const entry = rows.get(tx, ref);
  return entry === undefined ? { state: "done" } : revocationState(entry);
}

/** Returns the state of revocation for a lease that still exists. */
export function revocationState(entry: LeaseEntry): Revocation {
  return entry.error === "" || entry.force ? { state: "pending" } : { state: "failed", error: entry.error };
}
