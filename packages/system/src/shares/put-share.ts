/** Writes a share. No giver shortens what the holder has from another, unless the request asks for an earlier end. */

import { findRehearsal, isRehearsed } from "@strongroom/core/common";
import type { SystemContext } from "@strongroom/core/endpoint";
import {
  isSameShare,
  joinTerms,
  keysRoute,
  protectionAt,
  type Share,
  type Term,
  termsOf,
  whyUnshareable,
} from "@strongroom/core/shares";
import { formatTimestamp, invalid, type LogicalResponse, refused, withWarnings } from "@strongroom/logical";
import { clusterVersionOf, VERSION_OF } from "@strongroom/storage";
import type { ReviewServices } from "../access/review.ts";
import { requireGiver, requireOtherNames, requireRemoval } from "./giver.ts";
import { lookUp, type Named, noHolder } from "./named-share.ts";

interface Wish {
  /** Undefined if the share is to last. */
  readonly askedMs: number | undefined;
  readonly endText: string | undefined;
  /** Keeps a later end, and replaces the holder's other roles. */
  readonly merges: boolean;
}

const ACCESS_ROLES = ["viewer", "proposer", "editor"] as const;

/** Throws `LogicalError`. */
export async function putShare(
  services: ReviewServices,
  context: SystemContext,
  named: Named,
  wish: Wish,
): Promise<LogicalResponse> {
  requireShareable(named);
  return await storeShare(services, context, named, await requireGiver(services, context, named), wish);
}

/** Throws `LogicalError`. */
export function requireShareable(named: Named): void {
  const refusal = whyUnshareable(named);
  if (refusal !== undefined) throw invalid(`the folder cannot be shared: ${refusal}`);
}

/** No import of a rehearsal could write in a protected folder, nor end the protection (ADR 148). Throws `LogicalError`. */
export function requireProtectable(
  { identities }: ReviewServices,
  { transaction: tx, namespace }: SystemContext,
): void {
  if (isRehearsed(findRehearsal(identities.rows, tx), namespace))
    throw refused("a move is open, and its imports must write in this folder: protect it after `strongroom cut-over`");
}

/** Works like `putShare`, for a caller that has checked the folder and the giver. */
export async function storeShare(
  services: ReviewServices,
  context: SystemContext,
  named: Named,
  { origin, term }: Awaited<ReturnType<typeof requireGiver>>,
  { askedMs, endText, merges }: Wish,
): Promise<LogicalResponse> {
  const { transaction: tx } = context;
  const { mount, folder, role } = named;
  if (role === "proposer") requireProposable(context, named);
  if (role === "approver") requireProtectable(services, context);
  const { holder, stored } = lookUp({ services, tx }, named);
  if (holder === undefined || holder.state === "deleted") throw refused(noHolder(named), "unknown_holder");
  await requireOtherNames(services, context, named, { holder, operation: "update" });
  const { kind, id, name } = holder;
  if (role === "approver" && (askedMs !== undefined || kind === "policy"))
    throw invalid("an approver is a person or a group, and has no end");

  const replaces = merges && askedMs === undefined && role !== "approver";
  const others = ACCESS_ROLES.filter((each) => replaces && each !== role).flatMap(
    (each) => lookUp({ services, tx }, { ...named, role: each }).stored,
  );
  // An editor who gets a narrower role keeps that part, however short the giver's own access is.
  const demoted = others.filter((each) => each.role === "editor" && lasts(each));
  const had = [...stored, ...demoted].flatMap(termsOf).map((each) => (merges ? each : until(each, askedMs)));
  const terms = role === "approver" ? {} : joinTerms([until(term, askedMs), ...had]);
  const replaced = lasts(terms) ? others.filter((each) => role === "editor" || lasts(each)) : [];
  for (const each of new Set(replaced.map((share) => share.role)))
    await requireRemoval(services, context, { ...named, role: each }, holder);

  const protection = role === "approver" ? protectionAt(services, tx, named) : undefined;
  const approvals = protection?.factor.approvals === 1 ? undefined : protection?.factor.approvals;
  const incarnation = kind === "policy" ? services.policies.lifeOf(tx, id)?.incarnation : undefined;
  const share: Share = { mountUuid: mount.entry.uuid, folder, role, holder: { kind, id, name }, incarnation, origin };
  // The row of the direct writers would go with the last approver, so the new share comes first.
  services.shares.put(tx, { ...share, ...terms, endText, approvals });
  for (const each of [...stored, ...replaced]) if (!isSameShare(each, share)) services.shares.delete(tx, each);
  if (role === "approver" && protection === undefined && clusterVersionOf(tx) >= VERSION_OF.protections)
    services.shares.putDirectWriters(tx, named, { writers: [] });
  return withWarnings({ kind: "empty" }, endWarnings(terms, askedMs));
}

function requireProposable({ transaction: tx }: SystemContext, place: Named): void {
  // A member of the previous release would take the role for an editor's, without any gate.
  if (clusterVersionOf(tx) < VERSION_OF.proposers)
    throw refused(
      `the role proposer needs cluster version ${VERSION_OF.proposers}: upgrade all members`,
      "older_cluster",
    );
  if (keysRoute(place) === undefined)
    throw invalid("the role proposer needs an engine with versions: run kv enable-versioning first");
}

function lasts({ endMs }: Term): boolean {
  return endMs === undefined;
}

function until(term: Term, endMs: number | undefined): Term {
  return endMs !== undefined && endMs < (term.endMs ?? Infinity) ? { ...term, endMs } : term;
}

function endWarnings({ endMs = Infinity }: Term, askedMs = Infinity): readonly string[] {
  if (endMs === askedMs) return [];
  if (endMs < askedMs)
    return [`The share ends at ${formatTimestamp(endMs)}, because the access of this token has an end.`];
  const end = endMs === Infinity ? "without an end" : `until ${formatTimestamp(endMs)}`;
  return [`The holder already has this share ${end}, and keeps it. To shorten it, take it back first.`];
}
