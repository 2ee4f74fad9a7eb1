/** Writes or ends the protection of a folder as a whole. The client needs the rights for the same steps below `sys/shares/`. */
import { enclosingOwner } from "@strongroom/core/common";
import type { SystemContext } from "@strongroom/core/endpoint";
import { checkApproved } from "@strongroom/core/policies";
import { type DirectWriter, isSameShare, type Share, type SharedFolder } from "@strongroom/core/shares";
import { denied, invalidField, refused } from "@strongroom/logical";
import type { Decision } from "@strongroom/policy";
import { present } from "@strongroom/runtime";
import { clusterVersionOf, VERSION_OF } from "@strongroom/storage";
import type { ReviewServices } from "../access/review.ts";
import { isSameWriter, writersNamed } from "./direct-writers.ts";
import { requireGiver, requireOtherNames } from "./giver.ts";
import { approversAt, approversPath, type ProtectionWish } from "./protection-change.ts";
import { requireProtectable, requireShareable } from "./put-share.ts";
import { type CurrentHolder, currentHolder, findHolder, type Scope } from "./share-holders.ts";

/** A request has room for the queues of this many. */
const MAX_APPROVERS = 64;
const MAX_APPROVALS = 32;
const MAX_DIRECT = 1000;

/** `isUnreviewed` keeps the mark of the migration on the direct writers. Throws `LogicalError`. */
export async function putProtection(
  services: ReviewServices,
  context: SystemContext,
  place: SharedFolder,
  wish: ProtectionWish & { readonly isUnreviewed: boolean | undefined },
): Promise<void> {
  const { transaction: tx } = context;
  const scope = { services, tx };
  if (requireRight(services, context, approversPath(place), "update").sudo) context.grantSudo();
  if (clusterVersionOf(tx) < VERSION_OF.protections)
    throw refused("this needs all members of the cluster to be upgraded: until then, name approvers below sys/shares/");
  const named = { ...place, role: "approver", name: "" } as const;
  requireShareable(named);
  const { origin } = await requireGiver(services, context, named);
  requireProtectable(services, context);
  const stored = approversAt(scope, place).map((share) => services.shares.withOrigin(tx, share));
  const before = stored.map(({ holder }) => currentHolder(scope, holder));
  const holders = distinct(wish.approvers?.map((name) => approverNamed(scope, name, before)) ?? before);
  const approvals = wish.approvals ?? Math.max(1, ...stored.map((share) => share.approvals ?? 1));
  requireReachable(holders, approvals);
  for (const holder of without(holders, before)) await requireStep(services, context, place, holder, "update");
  for (const holder of without(before, holders)) await requireStep(services, context, place, holder, "delete");
  const old = services.shares.directWriters(tx, place);
  const writers = wish.direct ? await writersOf(scope, context, wish.direct, old?.writers ?? []) : (old?.writers ?? []);

  const shares = holders.map(
    ({ kind, id, name }): Share => ({
      mountUuid: place.mount.entry.uuid,
      folder: place.folder,
      role: "approver",
      holder: { kind, id, name },
      origin: stored.find(({ holder }) => holder.id === id)?.origin ?? origin,
      approvals: approvals === 1 ? undefined : approvals,
    }),
  );
  // The row of the direct writers would go with the last approver.
  for (const share of shares) services.shares.put(tx, share);
  for (const share of stored) if (!shares.some((each) => isSameShare(each, share))) services.shares.delete(tx, share);
  // The migration has yet to name the writers of a protection without that row.
  if (stored.length > 0 && old === undefined && wish.direct === undefined) return;
  const isUnreviewed = wish.isUnreviewed ?? (wish.direct === undefined && old?.isUnreviewed);
  services.shares.putDirectWriters(tx, place, { writers, isUnreviewed: isUnreviewed || undefined });
}

/** Throws `LogicalError`. */
export async function endProtection(
  services: ReviewServices,
  context: SystemContext,
  place: SharedFolder,
): Promise<void> {
  const scope = { services, tx: context.transaction };
  if (requireRight(services, context, approversPath(place), "delete").sudo) context.grantSudo();
  await requireGiver(services, context, { ...place, role: "approver" });
  services.shares.guard(scope.tx, context.namespace);
  const stored = approversAt(scope, place);
  for (const { holder } of stored) await requireStep(services, context, place, currentHolder(scope, holder), "delete");
  for (const share of stored) services.shares.delete(scope.tx, share);
}

function requireRight(
  { policies }: ReviewServices,
  { transaction: tx, token, approval }: SystemContext,
  path: string,
  operation: "update" | "delete",
): Decision {
  const decision = checkApproved(policies.aclOf(tx, token, "write"), { path, operation }, approval);
  if (decision.outcome === "allowed") return decision;
  throw denied(`this token needs the capability "${operation}" on ${JSON.stringify(path)}`);
}

async function requireStep(
  services: ReviewServices,
  context: SystemContext,
  place: SharedFolder,
  holder: CurrentHolder,
  operation: "update" | "delete",
): Promise<void> {
  requireRight(services, context, approversPath(place, holder.key), operation);
  await requireOtherNames(services, context, { ...place, role: "approver" }, { holder, operation });
}

/** A deleted approver may stay, but not become one. */
function approverNamed(scope: Scope, name: string, before: readonly CurrentHolder[]): CurrentHolder {
  const holder = findHolder(scope, name);
  if (holder?.kind === "policy") throw invalidField("an approver is a person or a group");
  if (holder && (holder.state !== "deleted" || before.some(({ id }) => id === holder.id))) return holder;
  throw refused(`no person or group of this namespace is named ${JSON.stringify(name)}`, "unknown_holder");
}

function requireReachable(holders: readonly CurrentHolder[], approvals: number): void {
  if (holders.length === 0) throw invalidField("a protection needs approvers: to end it, delete it");
  if (holders.length > MAX_APPROVERS)
    throw invalidField(`a folder has at most ${MAX_APPROVERS} approvers: name a group`);
  if (approvals < 1 || approvals > MAX_APPROVALS) throw invalidField(`approvals must be from 1 to ${MAX_APPROVALS}`);
  if (holders.length < approvals && holders.every(({ kind }) => kind === "entity"))
    throw refused(`${approvals} approvals need that many approvers: name more people, or a group`);
}

async function writersOf(
  scope: Scope,
  { namespace, token }: SystemContext,
  names: readonly string[],
  before: readonly DirectWriter[],
): Promise<readonly DirectWriter[]> {
  if (names.length > MAX_DIRECT) throw invalidField(`a folder has at most ${MAX_DIRECT} direct writers`);
  const home = present(enclosingOwner(namespace, token), "a token works in its namespace and below");
  const writers: DirectWriter[] = [];
  for (const name of names) {
    await scope.tx.pacer.step(before.length);
    const [writer, other] = writersNamed(scope, name, { present: before, home });
    if (writer === undefined)
      throw refused(`no person, group or policy is named ${JSON.stringify(name)}`, "unknown_holder");
    if (other !== undefined)
      throw refused(`${JSON.stringify(name)} has several meanings: put person:, entity: or group: before it`);
    if (!writers.some((each) => isSameWriter(scope, each, writer))) writers.push(writer);
  }
  return writers;
}

function distinct(holders: readonly CurrentHolder[]): readonly CurrentHolder[] {
  return [...new Map(holders.map((holder) => [holder.id, holder])).values()];
}

function without(holders: readonly CurrentHolder[], others: readonly CurrentHolder[]): readonly CurrentHolder[] {
  return holders.filter(({ id }) => !others.some((other) => other.id === id));
}
