/** The permissions that a token hands to a job: those that both the chosen policies and the token's own grant. */
import { canonicalPolicyName, type Delegation, LogicalError, type OtherPaths } from "@strongroom/logical";
import { type Acl, ROOT_POLICY } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import { namespaceOf, ownerId } from "../common/namespace.ts";
import type { PolicyHolder, PolicyStore } from "./policy-store.ts";

type Permissions = Pick<OtherPaths, "permission">;

/**
 * A root token, and a token of an enclosing namespace, cannot hold the namespace's policies by name, so it may choose any.
 * Throws `LogicalError`.
 */
export function delegate(
  store: PolicyStore,
  tx: Transaction,
  token: PolicyHolder,
  names: readonly string[],
): Delegation {
  const policies = [...new Set(names.map(canonicalPolicyName))].sort();
  const held = store.namesOf(tx, token);
  const choosesFreely = held.includes(ROOT_POLICY) || ownerId(token) !== namespaceOf(tx).id;
  for (const name of policies) {
    if (name === ROOT_POLICY) throw new LogicalError("invalid_field", "the root policy cannot be delegated");
    if (!choosesFreely && !held.includes(name)) {
      const text = `permission denied: this token does not hold the policy ${JSON.stringify(name)}`;
      throw new LogicalError("permission_denied", text, { fromState: true });
    }
    if (store.get(tx, name) === undefined) {
      throw new LogicalError("invalid_field", `there is no policy ${JSON.stringify(name)}`, { fromState: true });
    }
  }
  const { namespaceId, entityId } = token;
  return {
    policies,
    grantor: { ...(namespaceId !== undefined && { namespaceId }), policies: token.policies, entityId },
  };
}

/** Evaluates the policies, and the grantor's entity and groups, as they are in the transaction. */
export function delegatedPermissions(
  store: PolicyStore,
  tx: Transaction,
  { policies, grantor }: Delegation,
  mode: "read" | "write",
): Permissions {
  const acls = [store.aclOf(tx, grantor, mode), store.aclFor(tx, policies, grantor, mode)];
  return {
    permission(path, capability) {
      const answers = acls.map((acl) => permissionIn(acl, path, capability));
      return answers.find((each) => each === "never") ?? answers.find((each) => each === "sometimes") ?? "always";
    },
  };
}

/** Whether an ACL grants a capability on a path, to a handler that cannot show it the parameters of a request. */
export function permissionIn(
  acl: Acl,
  ...[path, capability]: Parameters<Permissions["permission"]>
): ReturnType<Permissions["permission"]> {
  const granted = acl.capabilities(path);
  if (granted.includes("root")) return "always";
  if (!granted.includes(capability)) return "never";
  return capability === "sudo" || acl.check({ path, operation: capability }).outcome === "allowed"
    ? "always"
    : "sometimes";
}
