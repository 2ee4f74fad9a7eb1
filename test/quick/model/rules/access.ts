/** Who may have what. Each function returns the reason for a refusal, or undefined if the access is permitted. */

import type { Access } from "../ways.ts";
import {
  ancestorsOf,
  gatekeepersOf,
  hasLapsed,
  heldBy,
  isDeniedByCreator,
  isSamePerson,
  policiesOf,
  rulesOf,
} from "./origin.ts";
import { type Capability, denies, gates, grants } from "./policy.ts";
import type { Entity, Invitation, Notices, Parcel, Standing, State, Token } from "./state.ts";

export const REASONS = [
  "the server is sealed",
  "the namespace is sealed",
  "the namespace is locked",
  "the token is of another namespace",
  "the token is revoked",
  "the batch token is revoked",
  "the token has expired",
  "the token is logged out",
  "the membership has ended",
  "the entity is disabled",
  "the entity is deleted",
  "the owner's user is deleted",
  "the owner's access was ended",
  "the wrapping token is used",
  "the wrapping token has expired",
  "no policy grants the read",
  "no policy grants the list",
  "the read needs approval",
  "a creator's read needs approval",
  "the approval is used or refused",
] as const;

export const APPROVERS = "approvers";

export type Reason = (typeof REASONS)[number];

/** The policies of a namespace that limit a recipient. */
interface Limits {
  readonly namespace: string;
  /** Each of these sets must grant the access. */
  readonly held: readonly (readonly string[])[];
  /** The policies that were chosen for a link. They must grant its reads, and must not deny its lists. */
  readonly chosen?: readonly string[] | undefined;
  /** The token that makes the access, or that has delegated it. */
  readonly token: Token;
}

export function refusalOf(state: State, access: Access): Reason | undefined {
  const { recipient, path } = access;
  const closure = closureOf(state, path);
  if (closure !== undefined) return closure;
  switch (recipient.kind) {
    case "token":
      return (
        endOfToken(state, recipient) ??
        lackOfApproval(state, access, recipient) ??
        denialOf(state, access, limitsOfToken(state, recipient))
      );
    case "standing":
      return endOfStanding(state, recipient) ?? denialOf(state, access, limitsOfStanding(state, recipient));
    case "parcel":
      return endOfParcel(state, recipient);
  }
}

/** True if the token works, and has the capability. The path begins at the root namespace. */
export function may(state: State, token: Token, capability: Capability, path: string): boolean {
  if ((closureOf(state, path) ?? endOfToken(state, token)) !== undefined || !path.startsWith(token.namespace))
    return false;
  const own = path.slice(token.namespace.length);
  if (isDeniedByCreator(state, token, own)) return false;
  return (
    token.policies.includes("root") ||
    heldBy(state, token).every((names) => grants(rulesOf(state, names), capability, own))
  );
}

/** True if the token, or a creator whose gates it keeps, needs an approval for the capability. */
export function isGated(state: State, token: Token, capability: Capability, path: string): boolean {
  const own = path.slice(token.namespace.length);
  return [...heldBy(state, token), ...gatekeepersOf(token).map((each) => policiesOf(state, each))].some((names) => {
    const rules = rulesOf(state, names);
    return grants(rules, capability, own) && gates(rules, capability, own);
  });
}

/**
 * False if no gate can hold the token. The server may hold a created token although the model does not: it may keep a gate
 * that the creator has lost since, or that another rule of the creator overrides.
 */
export function mayBeGated(state: State, token: Token, capability: Capability, path: string): boolean {
  if (token.keepsGates !== true) return isGated(state, token, capability, path);
  const own = path.slice(token.namespace.length);
  const all = rulesOf(state, [...state.policies.keys()]);
  return all.some((rule) => gates([rule], capability, own));
}

/** A seal or a lock closes a namespace and all below it. */
export function closureOf({ isServerSealed, sealed, locked }: State, path: string): Reason | undefined {
  const covers = (namespace: string): boolean => path.startsWith(namespace);
  if (isServerSealed) return "the server is sealed";
  if ([...sealed].some(covers)) return "the namespace is sealed";
  return [...locked].some(covers) ? "the namespace is locked" : undefined;
}

export function endOfToken(state: State, token: Token): Reason | undefined {
  return endOfLife(state, token) ?? (token.isLoggedOut ? "the token is logged out" : endOfEntity(token.entity));
}

/** Leaves out the reasons for which a token is refused but not revoked. */
export function endOfLife(state: State, token: Token): Reason | undefined {
  if (token.isRevoked) return token.type === "batch" ? "the batch token is revoked" : "the token is revoked";
  if (hasLapsed(state, token)) return "the membership has ended";
  if (state.nowMs >= token.expiresMs) return "the token has expired";
  return token.parent && endOfLife(state, token.parent);
}

/** Requester and approver are different people, whichever tokens they have created to ask or to approve. */
export function isApprover({ groups }: State, approver: Token, requester: Token): boolean {
  const { entity } = approver;
  const isMember = entity !== undefined && groups.get(APPROVERS)?.members.includes(entity) === true;
  return isMember && endOfEntity(entity) === undefined && !isSamePerson(approver, requester);
}

export function endOfNotices(state: State, notices: Notices): Reason | undefined {
  if (notices.isCutOff) return "the owner's access was ended";
  return hasLapsed(state, notices) ? "the membership has ended" : undefined;
}

/** A link works while its inviter could still make it. */
export function endOfInvitation(state: State, invitation: Invitation): string | undefined {
  const { namespace, held } = limitsOfStanding(state, invitation);
  const mayInvite = held.every((names) =>
    grants(rulesOf(state, names), "update", invitation.path.slice(namespace.length)),
  );
  return endOfStanding(state, invitation) ?? (mayInvite ? undefined : "the inviter has lost the right");
}

function lackOfApproval(state: State, { approval }: Access, requester: Token): Reason | undefined {
  if (approval === undefined) return undefined;
  if (approval.hasEnded) return "the approval is used or refused";
  return approval.approvers.some((each) => isApprover(state, each, requester)) ? undefined : "the read needs approval";
}

function endOfStanding(state: State, standing: Standing): Reason | undefined {
  const { owner, isCutOff } = standing;
  if (isCutOff) return "the owner's access was ended";
  if (hasLapsed(state, standing)) return "the membership has ended";
  if (owner.user !== undefined && !state.users.has(owner.user)) return "the owner's user is deleted";
  return ancestorsOf(owner)
    .map(({ entity }) => endOfEntity(entity))
    .find((reason) => reason !== undefined);
}

function endOfEntity(entity: Entity | undefined): Reason | undefined {
  if (entity?.isDeleted) return "the entity is deleted";
  return entity?.isDisabled ? "the entity is disabled" : undefined;
}

function endOfParcel(state: State, parcel: Parcel): Reason | undefined {
  if (parcel.isOpened) return "the wrapping token is used";
  if (parcel.isCutOff) return "the owner's access was ended";
  if (hasLapsed(state, parcel)) return "the membership has ended";
  return state.nowMs >= parcel.expiresMs ? "the wrapping token has expired" : undefined;
}

function limitsOfToken(state: State, token: Token): Limits {
  return { namespace: token.namespace, held: heldBy(state, token), token };
}

/** Standing access has no more than the owner's token had, a new login would get, and the owner has chosen. */
function limitsOfStanding(state: State, { owner, chosen }: Standing): Limits {
  const then = ancestorsOf(owner).at(-1)?.policies ?? [];
  const now = state.users.get(owner.user ?? "")?.policies ?? then;
  const kept = owner.policies.filter((name) => now.includes(name) || !then.includes(name));
  const policies = [...kept, ...now.filter((name) => !then.includes(name))];
  const held = [...heldBy(state, owner), ...heldBy(state, { ...owner, policies })];
  return { namespace: owner.namespace, held, chosen, token: owner };
}

/** An access needs what the same steps by hand would need. */
function denialOf(
  state: State,
  { path, foundIn, approval }: Access,
  { namespace, held, chosen, token }: Limits,
): Reason | undefined {
  if (!path.startsWith(namespace)) return "the token is of another namespace";
  const allows = (names: readonly string[], capability: Capability, asked: string): boolean =>
    names.includes("root") || grants(rulesOf(state, names), capability, asked);
  const own = path.slice(namespace.length);
  const limits = [...held, ...(chosen ? [chosen] : [])];
  if (!limits.every((names) => allows(names, "read", own))) return "no policy grants the read";
  if (isDeniedByCreator(state, token, own)) return "no policy grants the read";
  if (approval === undefined) {
    if (limits.some((names) => gates(rulesOf(state, names), "read", own))) return "the read needs approval";
    if (isGated(state, token, "read", path)) return "a creator's read needs approval";
  }
  const mayList = (folder: string): boolean =>
    held.every((names) => allows(names, "list", folder)) && !denies(rulesOf(state, chosen ?? []), folder);
  return foundIn === undefined || listsToFind(own, foundIn).every(mayList) ? undefined : "no policy grants the list";
}

/** From the folder `a/`, `secret/data/a/b/c` is found by lists of `secret/metadata/a/` and `secret/metadata/a/b/`. */
function listsToFind(path: string, start: string): readonly string[] {
  const [mount = "", key = ""] = path.split("/data/");
  const folders = ["", ...[...key.matchAll(/\//g)].map(({ index }) => key.slice(0, index + 1))];
  return folders.filter((folder) => folder.startsWith(start)).map((folder) => `${mount}/metadata/${folder}`);
}
