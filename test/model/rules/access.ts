/** Who may have what. Each function returns the reason for a refusal, or undefined if the access is permitted. */

import type { Access } from "../ways.ts";
import { type Capability, denies, gatesRead, grants, type Rule } from "./policy.ts";
import type { Entity, Parcel, Standing, State, Token } from "./state.ts";

export const REASONS = [
  "the server is sealed",
  "the namespace is sealed",
  "the namespace is locked",
  "the token is of another namespace",
  "the token is revoked",
  "the batch token is revoked",
  "the token has expired",
  "the entity is disabled",
  "the entity is deleted",
  "the owner's user is deleted",
  "the owner's access was ended",
  "the wrapping token is used",
  "the wrapping token has expired",
  "no policy grants the read",
  "no policy grants the list",
  "the read needs approval",
  "the approval is used or refused",
] as const;

export const APPROVERS = "approvers";
/** A group that takes requests for access, and its policy. */
export const ON_CALL = "on-call";

export type Reason = (typeof REASONS)[number];

/** The policies of a namespace that limit a recipient. */
interface Bounds {
  readonly namespace: string;
  /** Each of these sets must grant the access. */
  readonly held: readonly (readonly string[])[];
  /** The policies that were chosen for a link. They must grant its reads, and must not deny its lists. */
  readonly chosen?: readonly string[] | undefined;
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
        denialOf(state, access, boundsOfToken(state, recipient))
      );
    case "standing":
      return endOfStanding(state, recipient) ?? denialOf(state, access, boundsOfStanding(state, recipient));
    case "parcel":
      return endOfParcel(state, recipient);
  }
}

/** True if the token may write a new version of a secret that exists. */
export function mayUpdate(state: State, token: Token, path: string): boolean {
  if ((closureOf(state, path) ?? endOfToken(state, token)) !== undefined || !path.startsWith(token.namespace))
    return false;
  const rules = policiesOf(state, token).flatMap((name) => state.rulesOf(name) ?? []);
  return token.policies.includes("root") || grants(rules, "update", path.slice(token.namespace.length));
}

/** A seal or a lock closes a namespace and all below it. */
export function closureOf({ isServerSealed, sealed, locked }: State, path: string): Reason | undefined {
  const covers = (namespace: string): boolean => path.startsWith(namespace);
  if (isServerSealed) return "the server is sealed";
  if ([...sealed].some(covers)) return "the namespace is sealed";
  return [...locked].some(covers) ? "the namespace is locked" : undefined;
}

export function endOfToken(state: State, token: Token): Reason | undefined {
  if (token.isRevoked) return token.type === "batch" ? "the batch token is revoked" : "the token is revoked";
  if (state.nowMs >= token.expiresMs) return "the token has expired";
  return endOfEntity(token.entity) ?? (token.parent && endOfToken(state, token.parent));
}

export function isApprover({ groups }: State, entity: Entity, requester: Token): boolean {
  const isMember = groups.get(APPROVERS)?.members.includes(entity) === true;
  return isMember && entity !== requester.entity && endOfEntity(entity) === undefined;
}

function lackOfApproval(state: State, { approval }: Access, requester: Token): Reason | undefined {
  if (approval === undefined) return undefined;
  if (approval.hasEnded) return "the approval is used or refused";
  return approval.approvers.some((entity) => isApprover(state, entity, requester))
    ? undefined
    : "the read needs approval";
}

function endOfStanding({ users }: State, { owner, isCutOff }: Standing): Reason | undefined {
  if (isCutOff) return "the owner's access was ended";
  if (owner.user !== undefined && !users.has(owner.user)) return "the owner's user is deleted";
  return endOfEntity(owner.entity);
}

function endOfEntity(entity: Entity | undefined): Reason | undefined {
  if (entity?.isDeleted) return "the entity is deleted";
  return entity?.isDisabled ? "the entity is disabled" : undefined;
}

function endOfParcel({ nowMs }: State, { isOpened, expiresMs }: Parcel): Reason | undefined {
  if (isOpened) return "the wrapping token is used";
  return nowMs >= expiresMs ? "the wrapping token has expired" : undefined;
}

/** A token keeps the policies that it was issued with. Those of its entity and groups are always today's. */
function policiesOf(
  { groups, onCallUntilMs, nowMs }: State,
  { entity, policies }: Pick<Token, "entity" | "policies">,
): readonly string[] {
  if (entity === undefined) return policies;
  const joined = [...groups.values()].filter(({ members }) => members.includes(entity));
  const onCall = nowMs < (onCallUntilMs.get(entity) ?? 0) ? [ON_CALL] : [];
  return [...policies, ...entity.policies, ...onCall, ...joined.flatMap((group) => group.policies)];
}

function boundsOfToken(state: State, token: Token): Bounds {
  return { namespace: token.namespace, held: [policiesOf(state, token)] };
}

/** Standing access has no more than the owner's token had, a new login would get, and the owner has chosen. */
function boundsOfStanding(state: State, { owner, chosen }: Standing): Bounds {
  const user = state.users.get(owner.user ?? "");
  const login = user === undefined ? [] : [policiesOf(state, { entity: owner.entity, policies: user.policies })];
  return { namespace: owner.namespace, held: [policiesOf(state, owner), ...login], chosen };
}

/** An access needs what the same steps by hand would need. */
function denialOf(
  state: State,
  { path, foundIn, approval }: Access,
  { namespace, held, chosen }: Bounds,
): Reason | undefined {
  if (!path.startsWith(namespace)) return "the token is of another namespace";
  const rulesOf = (names: readonly string[]): readonly Rule[] => names.flatMap((name) => state.rulesOf(name) ?? []);
  const allows = (names: readonly string[], capability: Capability, asked: string): boolean =>
    names.includes("root") || grants(rulesOf(names), capability, asked);
  const own = path.slice(namespace.length);
  const bounds = [...held, ...(chosen ? [chosen] : [])];
  if (!bounds.every((names) => allows(names, "read", own))) return "no policy grants the read";
  if (approval === undefined && bounds.some((names) => gatesRead(rulesOf(names), own)))
    return "the read needs approval";
  const mayList = (folder: string): boolean =>
    held.every((names) => allows(names, "list", folder)) && !denies(rulesOf(chosen ?? []), folder);
  return foundIn === undefined || listsToFind(own, foundIn).every(mayList) ? undefined : "no policy grants the list";
}

/** From the folder `a/`, `secret/data/a/b/c` is found by lists of `secret/metadata/a/` and `secret/metadata/a/b/`. */
function listsToFind(path: string, start: string): readonly string[] {
  const [mount = "", key = ""] = path.split("/data/");
  const folders = ["", ...[...key.matchAll(/\//g)].map(({ index }) => key.slice(0, index + 1))];
  return folders.filter((folder) => folder.startsWith(start)).map((folder) => `${mount}/metadata/${folder}`);
}
