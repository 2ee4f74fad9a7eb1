/** The names of a folder's direct writers. A policy of an enclosing namespace has `../` before it for each level. */
import { enclosingOwner, inNamespace, isWithin, type Namespace, namespaceOf, ownedBy } from "@strongroom/core/common";
import type { JsonMembers } from "@strongroom/core/request";
import { type DirectWriter, isSamePolicy } from "@strongroom/core/shares";
import { canonicalPolicyName } from "@strongroom/logical";
import { ROOT_POLICY } from "@strongroom/policy";
import { type CurrentHolder, currentHolder, holdersNamed, type Scope } from "./share-holders.ts";
import { holderBody } from "./share-list.ts";

const UP = "../";
const POLICY = /^((?:\.\.\/)*)policy:(.+)$/s;

export const ROOT_WRITER: DirectWriter = { kind: "policy", id: ROOT_POLICY, name: ROOT_POLICY };

/** Follows merges and new names. */
export function currentWriter(scope: Scope, writer: DirectWriter): CurrentHolder {
  if (writer.kind !== "policy") return currentHolder(scope, writer);
  const { services, tx } = scope;
  const { kind, id } = writer;
  const home = enclosingOwner(namespaceOf(tx), writer);
  const exists = home !== undefined && inNamespace(tx, home, () => isSamePolicy(services, tx, writer));
  const up = UP.repeat(home === undefined || id === ROOT_POLICY ? 0 : depthOf(namespaceOf(tx)) - depthOf(home));
  return { kind, id, name: up + id, state: exists ? "enabled" : "deleted", key: `${up}policy:${id}`, ids: [id] };
}

export function writerBody(scope: Scope, writer: DirectWriter): JsonMembers {
  const current = currentWriter(scope, writer);
  return { ...holderBody(current), key: current.key };
}

/**
 * Returns the meanings of a name. One of `present` is found by its key, also after its deletion. The policies of the namespaces above
 * `home`, which is that of the client, are not looked up.
 */
export function writersNamed(
  scope: Scope,
  given: string,
  { present, home }: { readonly present: readonly DirectWriter[]; readonly home: Namespace },
): readonly DirectWriter[] {
  const [, up, name] = POLICY.exec(given) ?? [];
  const found =
    name === undefined
      ? holdersNamed(scope, given).flatMap(({ kind, id, name: own, state }) =>
          state === "deleted" ? [] : { kind, id, name: own },
        )
      : policyNamed(scope, canonicalPolicyName(name), { levels: (up?.length ?? 0) / UP.length, home });
  return found.length > 0 ? found : present.filter((each) => currentWriter(scope, each).key === given).slice(0, 1);
}

export function isSameWriter(scope: Scope, a: DirectWriter, b: DirectWriter): boolean {
  if (a.kind !== b.kind) return false;
  if (a.kind === "entity") return currentHolder(scope, a).id === currentHolder(scope, b).id;
  return a.id === b.id && a.namespaceId === b.namespaceId && a.incarnation === b.incarnation;
}

/** Returns undefined if the transaction's namespace has no such policy. */
export function policyWriter({ services, tx }: Scope, name: string): DirectWriter | undefined {
  const life = services.policies.lifeOf(tx, name);
  return life && { ...ownedBy(namespaceOf(tx)), kind: "policy", id: name, name, incarnation: life.incarnation };
}

function policyNamed(
  scope: Scope,
  name: string,
  { levels, home }: { readonly levels: number; readonly home: Namespace },
): readonly DirectWriter[] {
  if (name === ROOT_POLICY) return [ROOT_WRITER];
  let owner: Namespace | undefined = namespaceOf(scope.tx);
  for (let level = 0; level < levels && owner !== undefined; level++) owner = owner.parent;
  if (owner === undefined || !isWithin(owner, home)) return [];
  return inNamespace(scope.tx, owner, () => [policyWriter(scope, name) ?? []].flat());
}

function depthOf({ parent }: Namespace): number {
  return parent === undefined ? 0 : 1 + depthOf(parent);
}
