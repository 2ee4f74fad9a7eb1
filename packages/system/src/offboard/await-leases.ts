/** Waits for the leader to revoke a client's leases, and reports those that remain. */

import { StrongroomError } from "@strongroom/runtime";
import { awaitRevocation } from "../leases/await-revocation.ts";
import type { HeldLease } from "./held-leases.ts";
import type { History } from "./history.ts";
import type { Offboarding } from "./offboarding.ts";

/** Each path costs a search of the whole audit trail. */
const PATHS_SEARCHED = 8;

/** Returns the leases that still exist, once each has failed or half of the request's time has passed. */
export async function awaitLeases(run: Offboarding, leases: readonly HeldLease[]): Promise<readonly HeldLease[]> {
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

/** Leaves out the strays at paths where the audit trail proves that the client has made no request. */
export async function suspectsAmong(strays: readonly HeldLease[], history?: History): Promise<readonly HeldLease[]> {
  const pathOf = ({ id }: HeldLease): string => id.slice(0, id.lastIndexOf("/"));
  const unused = new Set<string>();
  for (const path of [...new Set(strays.map(pathOf))].slice(0, PATHS_SEARCHED)) {
    // Another spelling of the path is recorded with this one too.
    if ((await history?.firstRequests(path))?.length === 0 && history?.gaps.size === 0) unused.add(path);
  }
  return strays.filter((lease) => !unused.has(pathOf(lease)));
}
