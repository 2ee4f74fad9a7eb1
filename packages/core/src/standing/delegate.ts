/** Makes the delegation with which a token hands its permissions to a link or a webhook. */
import {
  canonicalPolicyName,
  type DelegatingLogin,
  type Delegation,
  invalidField,
  LogicalError,
  type Origin,
  refused,
} from "@strongroom/logical";
import { ROOT_POLICY } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import { enclosingOwner, inNamespace, namespaceOf, type Owned } from "../common/namespace.ts";
import type { Bearer } from "../token/authenticator.ts";
import { pathInMethod } from "../token/subjects.ts";
import type { TokenEntry } from "../token/token-entry.ts";
import { choosesFreely, type MandateParts } from "./mandate.ts";
import { checkOwner, loginMountOf } from "./owner-check.ts";

const MOST_ANCESTORS = 100;

/** Without `names`, all of the token's permissions are delegated. The transaction has not written yet. Throws `LogicalError`. */
export async function delegate(
  parts: MandateParts,
  tx: Transaction,
  { entry: token, delegation: earlier }: Pick<Bearer, "entry" | "delegation">,
  origin: Origin,
  names: readonly string[] = [],
): Promise<Delegation> {
  const policies = [...new Set(names.map(canonicalPolicyName))].sort();
  const held = parts.policies.namesOf(tx, token);
  for (const name of policies) {
    if (name === ROOT_POLICY) throw invalidField("the root policy cannot be delegated");
    if (!choosesFreely(tx, token) && !held.includes(name)) {
      const text = `permission denied: this token does not hold the policy ${JSON.stringify(name)}: use one that does, such as from "token create -policy"`;
      throw new LogicalError("permission_denied", text, { fromState: true });
    }
    if (parts.policies.get(tx, name) === undefined) {
      throw new LogicalError("invalid_field", `there is no policy ${JSON.stringify(name)}`, { fromState: true });
    }
  }
  const { entityId, noIdentityPolicies } = token;
  const grantor = {
    ...homeOf(token),
    policies: token.policies,
    entityId,
    ...(noIdentityPolicies && { noIdentityPolicies }),
  };
  // The rows of a token that has ended no longer tell its parents and its role.
  const login = earlier?.origin ?? (await loginOf(parts, tx, token));
  const delegation = { policies, grantor: earlier?.grantor ?? grantor, origin: { ...login, ...origin } };
  const { gone } = checkOwner(parts, tx, delegation);
  if (gone !== undefined) throw refused(`this token cannot own a link, a webhook or a reference: ${gone}`);
  return delegation;
}

async function loginOf(parts: MandateParts, tx: Transaction, token: TokenEntry): Promise<DelegatingLogin> {
  const lineage = [token];
  let oldest = token;
  while (oldest.parentHash !== undefined) {
    const parent = parts.tokens.store.lookup(tx, oldest.parentHash, "read");
    if (parent === undefined) break;
    if (lineage.length > MOST_ANCESTORS) {
      throw refused(`a token with more than ${MOST_ANCESTORS} ancestors cannot own a link, a webhook or a reference`);
    }
    lineage.push(parent);
    oldest = parent;
  }
  return {
    displayName: token.displayName,
    sinceMs: Math.floor(parts.dependencies.store.logTimeMs()),
    tokens: lineage.map(({ accessor, entityId, policies, path, role, ...rest }) => ({
      ...homeOf(rest),
      accessor,
      entityId,
      policies,
      path,
      role,
      seenMs: parts.tokens.cutoffs.latestMs(tx, rest),
    })),
    mountUuid: token.loginMountUuid,
    ...(await rolesOf(parts, tx, oldest)),
  };
}

/** A token that has lost its parent has the mount of its login, but no role there. */
async function rolesOf(
  parts: MandateParts,
  tx: Transaction,
  token: TokenEntry,
): Promise<Pick<DelegatingLogin, "roles" | "generation">> {
  const login = loginMountOf(parts, tx, token.loginMountUuid);
  const home = enclosingOwner(namespaceOf(tx), token);
  if (login === undefined || home === undefined) return { roles: [] };
  const { mount, storage } = login;
  const path = pathInMethod(mount.entry, token.path);
  if (path === undefined) return { roles: [] };
  const { leaseHandle, policies } = token;
  const lease =
    leaseHandle === "" ? undefined : inNamespace(tx, home, () => parts.tokens.leases.lookup(tx, leaseHandle));
  const roles = await mount.backend.rolesOfLogin?.(storage, {
    path,
    role: lease?.loginRole,
    metadata: new Map(Object.entries(token.meta)),
    policies,
  });
  // A role that is created during the listing has given this token nothing.
  parts.dependencies.barrier.answeredList(tx);
  const [first] = roles ?? [];
  const generation = first === undefined ? undefined : mount.backend.loginRole?.(storage, first)?.generation;
  return { roles: roles ?? [], generation };
}

function homeOf({ namespaceId }: Owned): Owned {
  return namespaceId === undefined ? {} : { namespaceId };
}
