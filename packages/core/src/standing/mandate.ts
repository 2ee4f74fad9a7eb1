/** Evaluates a delegation with the policies, entities and logins as they are in a transaction. */

import type { Barrier } from "@strongroom/barrier";
import { type Delegation, type Mandate, UNBOUND_MANDATE } from "@strongroom/logical";
import { type CompiledAcl, ROOT_POLICY, type TemplateContext } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import { enclosingOwner, type Namespace, namespaceOf, ownerId } from "../common/namespace.ts";
import { EMPTY_IDENTITY } from "../identity/identity.ts";
import { allPolicies, grantingIdentity } from "../identity/token-identity.ts";
import { permissionIn, shows } from "../policies/permission.ts";
import type { PolicyHolder, PolicyStore } from "../policies/policy-store.ts";
import type { Mode } from "../token/token-store.ts";
import { checkOwner, type OwnerParts, ownerOf } from "./owner-check.ts";

export interface MandateParts extends OwnerParts {
  readonly policies: PolicyStore;
  readonly dependencies: { readonly store: { logTimeMs(): number }; readonly barrier: Pick<Barrier, "answeredList"> };
}

/** A set of policies that limits a delegation. */
export interface Bound {
  /** The namespace of the policies. */
  readonly home: Namespace;
  readonly policies: readonly string[];
  readonly templates: TemplateContext;
}

export interface BoundMandate extends Mandate {
  /** All of them must allow an operation. */
  readonly bounds: readonly Bound[];
}

/** A root token, and a token of an enclosing namespace, cannot hold the namespace's policies by name. */
export function choosesFreely(tx: Transaction, token: PolicyHolder): boolean {
  return token.policies.includes(ROOT_POLICY) || ownerId(token) !== namespaceOf(tx).id;
}

/** The result is valid as long as the transaction, whose namespace is that of the delegation's mount. */
export function mandateOf(
  parts: MandateParts,
  tx: Transaction,
  delegation: Delegation | undefined,
  mode: Mode,
): BoundMandate {
  if (delegation === undefined) return { ...UNBOUND_MANDATE, bounds: [] };
  const { grantor, policies: chosen } = delegation;
  const owner = () => ownerOf(parts, tx, delegation);
  const stop = (stopped: string): BoundMandate => ({
    stopped,
    bounds: [],
    owner,
    permission: () => "never",
    lists: () => false,
  });
  if (delegation.stopped !== undefined) return stop(delegation.stopped);
  const namespace = namespaceOf(tx);
  const [home, identity] = [enclosingOwner(namespace, grantor), parts.identities.ofToken(tx, grantor)];
  if (home === undefined) return stop("its owner belongs to another namespace");
  const { gone, policies } = checkOwner(parts, tx, delegation);
  if (gone !== undefined || identity === undefined) return stop(gone ?? "its owner's entity is disabled or deleted");
  const { templates } = identity;
  const granting = grantingIdentity(grantor, identity);
  const held = allPolicies(policies, granting);
  const isHeld = (name: string): boolean =>
    (choosesFreely(tx, grantor) || held.includes(name)) && parts.policies.exists(tx, name);
  if (chosen.length > 0 && !chosen.some(isHeld)) return stop("its policies are deleted, or withdrawn from its owner");
  // The policies of that time stay a bound, so that the withdrawal of one with a deny gains nothing.
  const owned = [grantor.policies, policies];
  const narrowing = chosen.length === 0 ? [] : [{ home: namespace, policies: chosen, templates }];
  const { origin } = delegation;
  const ownAcls = owned.map((names) =>
    parts.policies.aclWith(tx, { ...grantor, policies: names, origin }, identity, mode),
  );
  const chosenAcls = narrowing.map(() => parts.policies.acl(tx, chosen, templates, mode, namespace, EMPTY_IDENTITY));
  return {
    stopped: undefined,
    bounds: [...owned.map((names) => ({ home, policies: allPolicies(names, granting), templates })), ...narrowing],
    owner,
    permission(path, capability) {
      const answers = [...ownAcls, ...chosenAcls].map((acl) => permissionIn(acl, path, capability));
      return answers.find((each) => each === "never") ?? answers.find((each) => each === "sometimes") ?? "always";
    },
    // The owner must be able to learn a name. The chosen policies need not grant a list, but their denies and filters apply.
    lists: (folder, entry) =>
      ownAcls.every((acl) => mayList(acl, folder) && shows(acl, folder, entry)) &&
      chosenAcls.every((acl) => !deniesList(acl, folder) && shows(acl, folder, entry)),
  };
}

function mayList(acl: CompiledAcl, path: string): boolean {
  return acl.checkParameters({ path, operation: "list" }, undefined).outcome === "allowed";
}

function deniesList(acl: CompiledAcl, path: string): boolean {
  return acl.deciding({ path, operation: "list" }).some((rule) => rule.denies);
}
