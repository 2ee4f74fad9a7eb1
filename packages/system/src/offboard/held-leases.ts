/** Finds the leases of a client, and the strays: those whose revocation has outlasted their token. */

import { type Namespace, ownedBy } from "@strongroom/core/common";
import {
  batchHolder,
  DUE_LEASES,
  irrevocableRange,
  type LeaseEntry,
  type LeaseRef,
  leaseIdOf,
  leaseOwner,
  tokenRange,
} from "@strongroom/core/lease";
import { recordSubject } from "@strongroom/core/token";
import type { KeyRange } from "@strongroom/storage";
import type { Review } from "../access/review.ts";
import type { Holdings } from "./holdings.ts";

/** A lease that is being revoked is due again within this time, unless it is irrevocable or parked. */
const RETRIES_WITHIN_MS = 600_000;

export interface HeldLease {
  /** The id begins with the path of its namespace below the request's. */
  readonly id: string;
  readonly namespace: Namespace;
  readonly ref: LeaseRef;
  readonly entry: LeaseEntry;
}

/** `subjects` are those of the client's cutoff. */
export async function ownLeases(review: Review, holdings: Holdings, subjects: readonly string[]): Promise<HeldLease[]> {
  const { tokens, namespaces } = holdings;
  const records = tokens.flatMap(({ entry: { record } }) => (record === undefined ? [] : recordSubject(record.id)));
  const own = new Set([...subjects, ...records]);
  const ofTokens = tokens.flatMap(({ hash }) => (hash === undefined ? [] : tokenRange(hash)));
  const isOwn = ({ batch }: LeaseEntry): boolean => batch?.subjects.some((each) => own.has(each)) === true;
  return [
    ...(await leasesIn(review, namespaces, ofTokens, () => true)),
    ...(await leasesIn(review, namespaces, batchRanges(namespaces), isOwn)),
  ];
}

export async function strayLeases(review: Review, namespaces: readonly Namespace[]): Promise<HeldLease[]> {
  const { services, tx, nowMs } = review;
  const { store, cutoffs } = services.tokens;
  const hasLostToken = ({ kind, state, tokenHash, attempts, claimedUntilMs }: LeaseEntry): boolean => {
    if (kind !== "secret" || state === "live") return false;
    // A lease looks the same while its credential is being created.
    if (tokenHash === undefined) return attempts > 0 || claimedUntilMs === 0;
    return store.lookup(tx, tokenHash, "read") === undefined;
  };
  const ended = [DUE_LEASES.until(nowMs + RETRIES_WITHIN_MS), DUE_LEASES.parked, irrevocableRange()];
  const isCutOff = ({ batch }: LeaseEntry): boolean => batch !== undefined && cutoffs.hasEnded(tx, batch);
  const open = namespaces.filter((each) => services.namespaceKeys.isOpen(each));
  return [
    ...(await leasesIn(review, namespaces, ended, hasLostToken)),
    ...(await leasesIn(review, namespaces, batchRanges(open), isCutOff)),
  ];
}

function batchRanges(namespaces: readonly Namespace[]): readonly KeyRange[] {
  return namespaces.map((each) => tokenRange(batchHolder(ownedBy(each))));
}

async function leasesIn(
  review: Review,
  namespaces: readonly Namespace[],
  ranges: readonly KeyRange[],
  isWanted: (entry: LeaseEntry) => boolean,
): Promise<HeldLease[]> {
  const found: HeldLease[] = [];
  for (const range of ranges) {
    await review.pacer.step();
    for await (const row of review.tx.rows(range)) {
      const lease = heldLease(review, namespaces, review.services.leases.rows.refOf(row));
      if (lease !== undefined && isWanted(lease.entry)) found.push(lease);
    }
  }
  return found;
}

/** The first of `namespaces` is the request's. Undefined for a lease outside of them. */
function heldLease({ services, tx }: Review, namespaces: readonly Namespace[], ref: LeaseRef): HeldLease | undefined {
  const home = services.namespaces.tree(tx, "read").ownerOf(leaseOwner(ref.path));
  const start = namespaces[0]?.path ?? "";
  const entry = home?.path.startsWith(start) === true ? services.leases.rows.get(tx, ref) : undefined;
  if (home === undefined || entry === undefined) return undefined;
  const table = services.mounts.all(tx, "read").of(home.id);
  return { id: home.path.slice(start.length) + leaseIdOf(table, ref), namespace: home, ref, entry };
}
