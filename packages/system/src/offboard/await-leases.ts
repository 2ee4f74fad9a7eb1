/** Waits for the leader to revoke a client's leases, and reports those that remain. */

import { revocationWarnings } from "@strongroom/core/lease";
import { ownerOfCredential } from "@strongroom/core/token";
import { StrongroomError } from "@strongroom/runtime";
import { type Client, isCreatorOf } from "../access/client.ts";
import { awaitRevocation } from "../leases/await-revocation.ts";
import { type HeldLease, strayLeases } from "./held-leases.ts";
import type { Holdings } from "./holdings.ts";
import type { Offboarding } from "./offboarding.ts";

interface Revoked {
  /** The leases of the tokens that this run has ended. Those of an earlier run are found by their origins. */
  readonly own: readonly HeldLease[];
  readonly holdings: Holdings;
  /** The log time at which the run began. */
  readonly sinceMs: number;
}

export async function reportLeases(
  run: Offboarding,
  client: Client,
  { own, holdings, sinceMs }: Revoked,
): Promise<void> {
  const { report, services } = run;
  const strays = await run.review((review) => strayLeases(review, holdings.namespaces));
  const isOwn = ({ entry, namespace }: HeldLease): boolean =>
    isCreatorOf(services, client, ownerOfCredential(entry.origin), namespace.id);
  const leases = new Map([...strays.filter(isOwn), ...own].map((each) => [each.id, each]));
  const left = await awaitLeases(run, [...leases.values()]);
  for (const lease of leases.values()) report.lease(lease, "revoked");
  for (const lease of left) report.lease(lease);
  const mountUuids = [...leases.values()].map(({ ref }) => ref.mountUuid);
  for (const warning of await run.commands.read((tx) => revocationWarnings(services, tx, mountUuids, sinceMs)))
    report.warnings.add(warning);
  const [first] = left;
  const more = left.length > 1 ? `, nor are ${left.length - 1} more` : "";
  if (first !== undefined) {
    const remedy =
      first.entry.error === "" ? "repeat the request" : `${first.entry.error}. Repair that, and repeat the request`;
    report.problems.add(`the lease ${first.id} is not revoked yet${more}: ${remedy}`);
  }
  for (const { id, entry } of strays) {
    if (entry.origin?.creator !== undefined || entry.error === "" || leases.has(id)) continue;
    const detail = `has no owner, and could not be revoked: ${entry.error}. Repair that, or remove its credential by hand`;
    report.review({ kind: "lease", name: id, detail });
  }
}

/** Returns the leases that still exist, once each has failed or half of the request's time has passed. */
async function awaitLeases(run: Offboarding, leases: readonly HeldLease[]): Promise<readonly HeldLease[]> {
  const { dependencies, leases: store } = run.services;
  const pending = [...leases];
  const wait = { ...run.context.request, deadlineMs: run.halfwayMs() };
  await awaitRevocation(dependencies.store, wait, async (tx) => {
    for (let next = pending.at(-1); next !== undefined; next = pending.at(-1)) {
      if (store.rows.get(tx, next.ref)?.error === "") return { state: "pending" };
      pending.pop();
    }
    return { state: "done" };
  }).catch((error: unknown) => {
    if (!(error instanceof StrongroomError && error.code === "revocation_pending")) throw error;
  });
  return run.commands.read((tx) =>
    leases.flatMap((lease) => {
      const entry = store.rows.get(tx, lease.ref);
      return entry === undefined ? [] : { ...lease, entry };
    }),
  );
}
