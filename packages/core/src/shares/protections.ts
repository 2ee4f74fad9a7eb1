/** Finds the protections that a change meets, and decides whether a client writes directly there (ADR 139). */
import type { Change } from "@strongroom/logical";
import { type AclQuery, allGrant, type CompiledAcl, type Factor, ROOT_POLICY } from "@strongroom/policy";
import type { Transaction } from "@strongroom/storage";
import {
  enclosingOwner,
  inNamespace,
  isBehindSeal,
  type Namespace,
  namespaceOf,
  ownerId,
} from "../common/namespace.ts";
import { idsOf } from "../identity/entity.ts";
import { EMPTY_IDENTITY, type Identity } from "../identity/identity.ts";
import { allPolicies, grantingIdentity } from "../identity/token-identity.ts";
import { findMount } from "../mounts/mounts.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import type { PolicyHolder } from "../policies/policy-store.ts";
import type { DirectWriter, DirectWriters } from "./direct-writers.ts";
import type { MoveServices } from "./moved-shares.ts";
import type { SharedFolder } from "./shared-folder.ts";

export interface Protection extends SharedFolder {
  readonly namespace: Namespace;
  readonly factor: Factor;
  /** Missing until the migration has named the policies that write directly. Until then, all policies do. */
  readonly direct: DirectWriters | undefined;
}

export interface MetProtection extends Protection {
  /** The change weakens or ends the protection, which no direct writer may. */
  readonly isWeakened: boolean;
  /** The requests of `Change.by`, narrowed to the protected folder. */
  readonly by: Change["by"];
}

export interface Writer {
  readonly entry: Omit<PolicyHolder, "entityId">;
  readonly identity: Identity;
}

type Services = MoveServices & { readonly namespaces: Pick<NamespaceStore, "tree"> };

/** A transaction that may write fails at its commit if the answer has changed. */
export function protectionsMet(services: Services, tx: Transaction, change: Change): readonly MetProtection[] {
  const { namespace, path } = services.namespaces.tree(tx, "read").resolve(namespaceOf(tx), change.name);
  if (namespace.closing || isBehindSeal(namespace)) return [];
  return inNamespace(tx, namespace, () => {
    const table = services.mounts.table(tx, path === "" ? "write" : "read");
    const mounts = path === "" ? [...table.byUuid.values()] : [findMount(table, path) ?? []].flat();
    return mounts.flatMap((mount) =>
      metIn(services, tx, { mount, folder: path.slice(mount.entry.path.length) }, change),
    );
  });
}

/** `folder` of `changed` may be the name of a secret. */
function metIn(services: Services, tx: Transaction, changed: SharedFolder, { ends, by }: Change): MetProtection[] {
  const { mount, folder: name } = changed;
  services.mounts.guard(tx, mount.entry.uuid);
  const isFolder = name === "" || name.endsWith("/");
  const met: MetProtection[] = [];
  for (const folder of services.shares.factors(tx, mount).keys()) {
    const isInside = isFolder && folder.startsWith(name);
    if (ends === "own" ? folder !== name : !isInside && !name.startsWith(folder)) continue;
    const rest = isInside ? folder.slice(name.length) : "";
    const protection = protectionAt(services, tx, { mount, folder });
    if (protection === undefined) continue;
    met.push({
      ...protection,
      isWeakened: ends !== undefined && isInside,
      by: by?.map(({ operation, path }) => ({
        operation,
        path: path.endsWith("/*") ? `${path.slice(0, -1)}${rest}*` : path,
      })),
    });
  }
  return met;
}

/** Returns the protection of exactly this folder of the transaction's namespace. Guarded. */
export function protectionAt(
  { shares }: Pick<Services, "shares">,
  tx: Transaction,
  place: SharedFolder,
): Protection | undefined {
  const namespace = namespaceOf(tx);
  shares.guard(tx, namespace);
  const factor = shares.factors(tx, place.mount).get(place.folder);
  return factor && { ...place, namespace, factor, direct: shares.directWriters(tx, place) };
}

/**
 * True if the protection names the writer's entity or a group of it, or policies of it that allow one of `requests` by themselves.
 * So a policy for a part of the folder frees none of its holder's other writes.
 */
export function writesDirectly(
  services: Pick<Services, "policies">,
  tx: Transaction,
  { entry, identity: own }: Writer,
  protection: Protection,
  requests: readonly AclQuery[],
): boolean {
  const home = enclosingOwner(namespaceOf(tx), entry);
  if (home === undefined) return false;
  const identity = grantingIdentity(entry, own);
  if (home.id === protection.namespace.id && namesIdentity(protection, identity)) return true;
  const names = directPolicies(services, tx, protection, { home, names: allPolicies(entry.policies, identity) });
  if (names.length === 0) return false;
  return grantsAny(services.policies.acl(tx, names, own.templates, "write", home, EMPTY_IDENTITY), requests);
}

/** True if the direct writers include an entity, or one of its groups. */
export function namesIdentity(
  { direct }: Protection,
  { entity, templates }: Partial<Pick<Identity, "entity">> & Pick<Identity, "templates">,
): boolean {
  return (direct?.writers ?? []).some(({ kind, id }) =>
    kind === "entity"
      ? idsOf(entity).includes(id)
      : kind === "group" && templates.groups.some((each) => each.id === id),
  );
}

/** Returns those of the policies of `home` that write directly. */
export function directPolicies(
  services: Pick<Services, "policies">,
  tx: Transaction,
  { direct }: Protection,
  { home, names }: { readonly home: Namespace; readonly names: readonly string[] },
): readonly string[] {
  return (direct?.writers ?? [])
    .filter((each) => each.kind === "policy" && ownerId(each) === home.id && names.includes(each.id))
    .filter((each) => inNamespace(tx, home, () => isSamePolicy(services, tx, each)))
    .map(({ id }) => id);
}

/** False once the policy is deleted, also if another one has its name. The transaction is in the policy's namespace. */
export function isSamePolicy(
  { policies }: Pick<Services, "policies">,
  tx: Transaction,
  { id, incarnation }: DirectWriter,
): boolean {
  if (id === ROOT_POLICY) return true;
  const life = policies.lifeOf(tx, id);
  return life !== undefined && life.incarnation === incarnation;
}

/** Gates and limits on parameters do not count. */
export function grantsAny(acl: CompiledAcl, requests: readonly AclQuery[]): boolean {
  return acl.root || requests.some((request) => allGrant(acl.deciding(request), request.operation));
}
