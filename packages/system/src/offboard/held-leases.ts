/**
 * Finds the leases of a client. A lease forgets its client when its token is deleted, so those that have ended without a
 * token count as strays, which may be the client's.
 */

import { folderPages, type Namespace, ownedBy } from "@strongroom/core/common";
import {
  batchHolder,
  DUE_LEASES,
  irrevocableRange,
  type LeaseEntry,
  type LeaseRef,
  leaseIdOf,
  leaseOwner,
  refsOf,
  tokenRange,
} from "@strongroom/core/lease";
import { recordSubject } from "@strongroom/core/token";
import { flatMapPaced } from "@strongroom/logical";
import type { KeyRange } from "@strongroom/storage";
import type { Review } from "../policies/review.ts";
import type { Holdings } from "./holdings.ts";

/** A lease that is being revoked is due again within this time, unless it is irrevocable or parked. */
const RETRIES_WITHIN_MS = 600_000;
const PAGE = 256;

export interface HeldLease {
  /** The id begins with the path of its namespace below the request's. */
  readonly id: string;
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

/** The leases at these paths that batch tokens took before cluster version 9, when no lease recorded its batch token. */
export async function unrecordedLeases(
  review: Review,
  namespaces: readonly Namespace[],
  paths: readonly string[],
): Promise<HeldLease[]> {
  const { services, tx, nowMs, pacer } = review;
  const { rows } = services.leases;
  const [within] = namespaces;
  if (within === undefined || services.tokens.batchLogins.unrecordedUntilMs(tx, nowMs) === 0) return [];
  const found: HeldLease[] = [];
  for (const given of new Set(paths)) {
    await pacer.step();
    const { namespace, path } = services.namespaces.tree(tx, "read").resolve(within, given);
    const table = services.mounts.all(tx, "read").of(namespace.id);
    for (const { mountUuid, path: below } of refsOf(table, path)) {
      if (table.byUuid.get(mountUuid)?.backend.revoke === undefined || below.split("/").includes("")) continue;
      for await (const page of folderPages(rows.view(tx, mountUuid), `${below}/`, PAGE)) {
        const leases = await flatMapPaced(
          pacer,
          page,
          (each) => heldLease(review, namespaces, { mountUuid, path: each.path }) ?? [],
        );
        found.push(...leases.filter(({ entry }) => entry.state === "live" && !entry.tokenHash && !entry.batch));
      }
    }
  }
  return found;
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
  return { id: home.path.slice(start.length) + leaseIdOf(table, ref), ref, entry };
}
