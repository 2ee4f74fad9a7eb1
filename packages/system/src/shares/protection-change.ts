/** Says whether a request weakens the protection of a folder. Its approvers must agree to that. */
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import { pathOfFolder, protectionAt, type Share, type SharedFolder } from "@strongroom/core/shares";
import type { Change, Operation } from "@strongroom/logical";
import { isSameWriter, writersNamed } from "./direct-writers.ts";
import type { Named } from "./named-share.ts";
import { holdersNamed, type Scope } from "./share-holders.ts";

/** The settings of a write. Those that it leaves out stay. */
export interface ProtectionWish {
  readonly approvers: readonly string[] | undefined;
  readonly approvals: number | undefined;
  readonly direct: readonly string[] | undefined;
}

/** Returns the approvers of exactly this folder, as the transaction's snapshot has them. */
export function approversAt({ services, tx }: Scope, { mount, folder }: SharedFolder): readonly Share[] {
  return services.shares.approvers(tx, mount).filter((share) => share.folder === folder);
}

/** Returns the path whose rules decide who may change the protection of a folder. */
export function approversPath(place: SharedFolder, key = "*"): string {
  return `sys/shares/${pathOfFolder(place)}approver:${key}`;
}

/** A further approver weakens a protection, since any of them can approve. So does the removal of the last one. */
export function changeOfShare(scope: Scope, named: Named | undefined, operation: Operation): readonly Change[] {
  if (named?.role !== "approver" || protectionAt(scope.services, scope.tx, named) === undefined) return [];
  const approvers = approversAt(scope, named);
  const ids = holdersNamed(scope, named.name).flatMap((holder) => holder.ids);
  const isNamed = ({ holder }: Share): boolean => ids.includes(holder.id);
  // The handler refuses a name without a meaning.
  const weakens = operation === "delete" ? approvers.every(isNamed) : ids.length > 0 && !approvers.some(isNamed);
  return weakens ? [{ name: pathOfFolder(named), ends: "own" }] : [];
}

/** A name without a single meaning counts as a new one. */
export function isWeakening(scope: Scope, place: SharedFolder, wish: ProtectionWish): boolean {
  const protection = protectionAt(scope.services, scope.tx, place);
  if (protection === undefined) return false;
  const ids = new Set(approversAt(scope, place).map(({ holder }) => holder.id));
  const isApprover = (name: string): boolean => {
    const [holder, other] = holdersNamed(scope, name);
    return other === undefined && holder?.ids.some((id) => ids.has(id)) === true;
  };
  const present = protection.direct?.writers ?? [];
  const isDirect = (name: string): boolean => {
    const [writer, other] = writersNamed(scope, name, { present, home: ROOT_NAMESPACE });
    return other === undefined && writer !== undefined && present.some((each) => isSameWriter(scope, each, writer));
  };
  const { approvers = [], approvals = Infinity, direct = [] } = wish;
  return approvals < protection.factor.approvals || !approvers.every(isApprover) || !direct.every(isDirect);
}
