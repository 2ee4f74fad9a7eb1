/**
 * Decides whether the owner of a delegation could still get a token like the one that made it. The end of that token does
 * not matter: entities, logins and roles do.
 */
import type { DelegatingToken, Delegation, LogicalStorage, LoginRole, StandingOwner } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { enclosingOwner, inNamespace, namespaceOf, type Owned, ownerId } from "../common/namespace.ts";
import type { Identities } from "../identity/identities.ts";
import type { Mount } from "../mounts/mount-table.ts";
import type { Mounts } from "../mounts/mounts.ts";
import { cleanPolicies, DEFAULT_POLICY } from "../token/policy-names.ts";
import { loginSubjects } from "../token/subjects.ts";
import { allowedBy, isBounded, matcher } from "../token/token-policies.ts";
import type { TokenRole, TokenRoles } from "../token/token-role.ts";
import type { TokenServices } from "../token/token-services.ts";

export const CUT_OFF = "the tokens of its owner were revoked by path or by entity";

export interface OwnerParts {
  readonly identities: Identities;
  readonly mounts: Mounts;
  readonly roles: TokenRoles;
  readonly tokens: TokenServices;
}

interface OwnerState {
  /** The reason why the owner is gone; undefined while it exists. */
  readonly gone?: string;
  /** The grantor's policies, with the changes of its roles since then. */
  readonly policies: readonly string[];
}

export function checkOwner(parts: OwnerParts, tx: Transaction, delegation: Delegation): OwnerState {
  const gone = (reason: string): OwnerState => ({ gone: reason, policies: [] });
  // This reason comes first, because it never ends and `stopEnded` must see it.
  if (isCutOff(parts, tx, delegation)) return gone(CUT_OFF);
  if (parts.tokens.bounds.endOf(tx, delegation.origin?.bounds ?? []) === 0)
    return gone("the group membership with which its owner set it up has ended");
  let { policies } = delegation.grantor;
  for (const token of tokensOf(delegation)) {
    if (parts.identities.ofToken(tx, token) === undefined) return gone("its owner's entity is disabled or deleted");
    if (token.role === "") continue;
    const role = atHome(tx, token, () => parts.roles.get(tx, token.role));
    if (role === undefined) return gone(`the token role ${token.role} of its owner is deleted`);
    policies = policies.filter((name) => !token.policies.includes(name) || isAssignable(role, name));
  }
  const { origin } = delegation;
  if (origin === undefined || origin.mountUuid === "") return { policies };
  const login = loginMountOf(parts, tx, origin.mountUuid);
  if (login === undefined) return gone("the auth method of its owner is disabled");
  if (origin.roles.length === 0) return { policies };
  const [first, ...others] = origin.roles.map((path) => login.mount.backend.loginRole?.(login.storage, path));
  if (first === undefined || first.generation !== origin.generation) {
    return gone(`${login.mount.entry.path}${origin.roles[0]}, with which its owner logged in, is deleted`);
  }
  if (first.computesPolicies) return { policies };
  const before = origin.tokens.at(-1)?.policies ?? [];
  const given = new Set([first, ...others].flatMap(policiesOf));
  const kept = policies.filter((name) => given.has(name) || !before.includes(name));
  // A policy that the role has gained may deny.
  return { policies: [...kept, ...policiesOf(first).filter((name) => !before.includes(name))] };
}

/** Undefined if the delegation names neither a token nor an entity. */
export function ownerOf(parts: OwnerParts, tx: Transaction, delegation: Delegation): StandingOwner | undefined {
  const { origin, grantor } = delegation;
  const tokens = tokensOf(delegation);
  const person = tokens.find(({ entityId }) => entityId !== "");
  if (origin === undefined && person === undefined) return undefined;
  const { entities } = parts.identities;
  const entity = person && atHome(tx, person, () => entities.surviving(tx, person.entityId));
  const mount = loginMountOf(parts, tx, origin?.mountUuid ?? "")?.mount.entry.path ?? "";
  const logins = mount === "" ? [] : (origin?.roles.slice(0, 1) ?? []).map((path) => mount + path);
  return {
    entityId: entity?.id ?? person?.entityId ?? "",
    entityName: entity?.name ?? "",
    namespaceId: ownerId(person ?? grantor),
    displayName: origin?.displayName ?? "",
    accessors: tokens.flatMap(({ accessor }) => accessor || []),
    mount,
    roles: [...logins, ...tokens.flatMap(({ role }) => (role === "" ? [] : `auth/token/roles/${role}`))],
    paths: [...new Set(tokens.flatMap(({ path }) => path || []))],
    sinceMs: origin?.sinceMs,
    creator: origin?.creator,
    credential: origin?.credential,
    credentialOwner: origin?.credentialOwner,
  };
}

/** The enabled auth mount with this UUID, in the transaction's namespace or above it. */
export function loginMountOf(
  { mounts }: OwnerParts,
  tx: Transaction,
  uuid: string,
): { readonly mount: Mount; readonly storage: LogicalStorage } | undefined {
  const mount = uuid === "" ? undefined : mounts.all(tx, "read").enabled(uuid);
  return mount && atHome(tx, mount.entry, () => ({ mount, storage: mounts.storage(tx, mount) }));
}

function isCutOff({ tokens, mounts }: OwnerParts, tx: Transaction, delegation: Delegation): boolean {
  const { origin } = delegation;
  return tokensOf(delegation).some(({ seenMs = 0, ...token }) => {
    if (seenMs >= tokens.cutoffs.latestMs(tx, token)) return false;
    const subjects = loginSubjects(mounts.all(tx, "read"), {
      ...token,
      loginMountUuid: origin?.mountUuid ?? "",
      origin,
    });
    return tokens.cutoffs.hasEnded(tx, { ...token, seenMs, subjects });
  });
}

/** Of a delegation from before cluster version 9, only the grantor's entity and policies are known. */
function tokensOf({ origin, grantor }: Delegation): readonly DelegatingToken[] {
  return origin?.tokens ?? [{ ...grantor, accessor: "", path: "", role: "" }];
}

/** Undefined if the entry's namespace does not enclose that of the transaction. */
function atHome<T>(tx: Transaction, entry: Owned, body: () => T): T | undefined {
  const home = enclosingOwner(namespaceOf(tx), entry);
  return home && inNamespace(tx, home, body);
}

function policiesOf(role: LoginRole | undefined): readonly string[] {
  return role === undefined ? [] : cleanPolicies(role.policies, !role.noDefaultPolicy);
}

function isAssignable(role: TokenRole, name: string): boolean {
  if (matcher(role.disallowedPolicies, role.disallowedPoliciesGlob)(name)) return false;
  return !isBounded(role) || name === DEFAULT_POLICY || allowedBy(role)(name);
}
