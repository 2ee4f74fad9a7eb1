/** Finds a secret by the path of its values, and reads it for the server's own comparisons. */
import {
  inNamespace,
  inNamespaceAsync,
  isOpen,
  isWithin,
  type Namespace,
  ROOT_NAMESPACE,
} from "@strongroom/core/common";
import type { SystemBackend } from "@strongroom/core/endpoint";
import { type InspectedWrite, mayRead, storedResponse } from "@strongroom/core/pipeline";
import { maySeeKeys } from "@strongroom/core/shares";
import { membersOf } from "@strongroom/json";
import type { JsonNode } from "@strongroom/logical";
import type { CompiledAcl } from "@strongroom/policy";
import { storePathOf } from "../access/secret-names.ts";

/** A client that looks at secrets. Paths begin in the namespace of its `request`. */
export interface SecretScope extends Omit<InspectedWrite, "target"> {
  readonly systems: readonly SystemBackend[];
  /** The namespace in which the names of secrets begin. */
  readonly home: Namespace;
}

export interface SecretPlace {
  /** The name that people use, such as `secret/shop/db`. */
  readonly name: string;
  readonly namespace: Namespace;
  readonly hasVersions: boolean;
  readonly object: InspectedWrite;
}

export interface StoredVersion {
  /** 0 if the secret has no version. */
  readonly version: number;
  readonly createdTime: string;
  /** Undefined if the version is missing, deleted or destroyed. */
  readonly values: ReadonlyMap<string, JsonNode> | undefined;
}

const NO_VERSION: StoredVersion = { version: 0, createdTime: "", values: undefined };

/** Undefined unless a KV engine serves values at the path, in a namespace that is open. */
export function secretAt(scope: SecretScope, path: string): SecretPlace | undefined {
  const { services, tx, request, home } = scope;
  const place = services.namespaces.tree(tx, "read").locate({ namespace: request.namespace, path });
  if (place === undefined || !isOpen(place.namespace) || !isWithin(place.namespace, home)) return undefined;
  const { namespace } = place;
  const found = storePathOf(scope, ROOT_NAMESPACE, namespace.path + place.path);
  if (found === undefined || found.target.match?.route !== found.values) return undefined;
  const { mount, target, values } = found;
  return {
    name: mount.slice(home.path.length) + target.match?.captures.get("path"),
    namespace,
    hasVersions: values.comparison?.contents !== true,
    object: { ...scope, target, request: { ...request, path: place.path } },
  };
}

/** True if the client may read the version without an approval. The default is the current one. */
export function mayReadSecret({ systems, tx }: SecretScope, place: SecretPlace, version?: number): boolean {
  return inNamespace(tx, place.namespace, () => mayRead(place.object, systems, queryOf(version)));
}

/** True if the client may see the names of the secret's keys, as a reader or a proposer may. */
export function maySeeSecretKeys(scope: SecretScope, place: SecretPlace): boolean {
  const { target } = place.object;
  const name = target.match?.captures.get("path") ?? "";
  return target.kind === "engine" && maySeeKeys(aclAt(scope, place), target.engine, name);
}

/** Returns the client's ACL in the namespace of the secret. */
export function aclAt({ services, tx, bearer }: SecretScope, { namespace }: SecretPlace): CompiledAcl {
  return inNamespace(tx, namespace, () => services.policies.aclWith(tx, bearer.entry, bearer.identity, "read"));
}

/** No policy decides about this read, and it is not audited. The transaction has not written to the secret's mount. */
export async function readSecret(
  { namespace, object, hasVersions }: SecretPlace,
  version?: number,
): Promise<StoredVersion> {
  const { tx } = object;
  const response = await inNamespaceAsync(tx, namespace, () => storedResponse(object, queryOf(version) ?? new Map()));
  if (typeof response === "string") return NO_VERSION;
  const { isFound, data } = response;
  await tx.pacer.step(data.bytes().length);
  if (!hasVersions) return { ...NO_VERSION, values: membersOf(data) };
  return {
    version: data.at("metadata", "version")?.asInteger() ?? 0,
    createdTime: data.at("metadata", "created_time")?.asString() ?? "",
    values: isFound ? membersOf(data.at("data")) : undefined,
  };
}

function queryOf(version: number | undefined): ReadonlyMap<string, readonly string[]> | undefined {
  return version === undefined ? undefined : new Map([["version", [String(version)]]]);
}
