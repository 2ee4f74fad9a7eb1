/**
 * The ID of a lease that a move has brought from a namespace ends with the old server's ID of that namespace. That server
 * finds the lease by it, whichever namespace a request names, so a row leads from it to the namespace here.
 */
import { JsonRow } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { namespaceOf, type Owned, ownedBy, ownerId } from "../common/namespace.ts";
import { type BarrierViews, SYSTEM_SCOPE } from "../common/system-scope.ts";

type Views = Pick<BarrierViews, "view">;

const ROW = new JsonRow<Owned>("the namespace of moved leases", { version: 1 });

/** Notes that leases with the suffix of this ID are in the transaction's namespace. */
export function rememberSuffix(views: Views, tx: Transaction, leaseId: string): void {
  const [path, known, here] = [pathOf(leaseId), foreignOwner(views, tx, leaseId), namespaceOf(tx)];
  if (path === undefined || (known !== undefined && ownerId(known) === here.id)) return;
  ROW.write(views.view(tx, SYSTEM_SCOPE), path, ownedBy(here));
}

/** Reads no row for an ID of this server. */
export function foreignOwner(views: Views, tx: Transaction, leaseId: string): Owned | undefined {
  const path = pathOf(leaseId);
  return path === undefined ? undefined : ROW.read(views.view(tx, SYSTEM_SCOPE), path);
}

function pathOf(leaseId: string): string | undefined {
  const suffix = /\.([0-9A-Za-z]{5,6})$/.exec(leaseId.slice(-7))?.[1];
  return suffix && `core/lease-suffixes/${suffix}`;
}
