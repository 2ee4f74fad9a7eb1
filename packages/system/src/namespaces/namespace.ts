/** `sys/namespaces/:name`: create, read, change and delete a child of the request's namespace. */

import { hexJson, type Namespace, namespaceOf, randomUuid } from "@strongroom/core/common";
import {
  type CoreServices,
  defineSystemPath,
  type SystemContext,
  type SystemPath,
  withoutTrailingSlash,
} from "@strongroom/core/endpoint";
import type { NamespaceDetails } from "@strongroom/core/namespaces";
import type { JsonMembers } from "@strongroom/core/request";
import { type JsonNode, refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { leftBehindWarnings } from "../mounts/left-behind.ts";
import { deliverShares, PGP_KEYS_FIELD, pgpKeysOf } from "../seal/pgp-keys.ts";
import { NO_SUCH_NAMESPACE, namespaceBody } from "./namespace-body.ts";
import { childNamed, NAME_FIELD, nameOf, requireFreeOfMounts } from "./namespace-name.ts";
import { parseSealConfig } from "./seal-config.ts";
import { type NamespaceHook, trashedNamespaceKind, trashNamespace } from "./trashed-namespace.ts";

type Services = Pick<
  CoreServices,
  "dependencies" | "mounts" | "namespaceKeys" | "namespaceSeals" | "namespaces" | "trashedNamespaces"
>;

const MAX_PATH_LENGTH = 512;
const MAX_DEPTH = 16;
/** Every worker keeps the whole tree in memory. */
const MAX_NAMESPACES = 20_000;
const MAX_METADATA_BYTES = 8192;

export function namespacePath(
  services: Services,
  { onCreate, onTrash, onRestore }: Readonly<Record<"onCreate" | "onTrash" | "onRestore", NamespaceHook>>,
): SystemPath {
  const { namespaces } = services;
  return defineSystemPath({
    pattern: "namespaces/*path",
    object: { noun: "namespace", list: "namespaces" },
    effect: {
      class: "access",
      changes({ transaction }, fields, operation) {
        const name = operation === "delete" ? nameOf(fields.get("path")) : undefined;
        return name && childNamed(services, transaction, name) ? [{ name: `${name}/`, ends: "all" }] : [];
      },
    },
    trash: trashedNamespaceKind(services, onRestore),
    names: { path: withoutTrailingSlash },
    access: "policy",
    fields: {
      ...NAME_FIELD,
      custom_metadata: {
        type: "object",
        size: "medium",
        description: "Strings that describe it. In a patch, null removes a key.",
      },
      seal: {
        type: "string",
        secret: true,
        size: "medium",
        description: 'For a new namespace, a seal of its own: seal "shamir" { shares = 5, threshold = 3 }.',
        default: "",
      },
      pgp_keys: PGP_KEYS_FIELD,
    },
    operations: {
      read: {
        summary: "Show a namespace.",
        handler: ({ transaction }, fields) => {
          const namespace = childNamed(services, transaction, nameOf(fields.get("path")));
          if (namespace === undefined) return { kind: "not-found" };
          return { kind: "data", data: namespaceBody(namespace, namespaces.details(transaction, namespace)) };
        },
      },
      update: {
        summary: "Create a namespace, or replace its metadata.",
        handler: async ({ transaction, entropy }, fields) => {
          const seal = fields.get("seal") === "" ? undefined : parseSealConfig(fields.get("seal"));
          const name = nameOf(fields.get("path"));
          const customMetadata = patched({}, fields.get("custom_metadata"));
          const known = childNamed(services, transaction, name);
          if (known !== undefined && seal !== undefined) throw refused("cannot modify existing namespace seal config");
          const uuid = known === undefined ? randomUuid(entropy) : namespaces.details(transaction, known).uuid;
          const namespace = known ?? create(services, transaction, name);
          if (known === undefined) onCreate(transaction, services.dependencies.barrier, namespace);
          const data = save(services, transaction, namespace, { uuid, customMetadata });
          if (seal === undefined) return { kind: "data", data };
          const pgpKeys = await pgpKeysOf(fields.get("pgp_keys"), seal.shares);
          const shares = await services.namespaceSeals.create(transaction, namespace, seal);
          const encoded = await deliverShares(shares, pgpKeys, (all) => all.map(hexJson));
          return { kind: "data", data: { ...data, key_shares: encoded, key_threshold: seal.threshold } };
        },
      },
      patch: {
        summary: "Change a namespace's metadata.",
        handler: ({ transaction }, fields) => {
          const namespace = childNamed(services, transaction, nameOf(fields.get("path")));
          if (namespace === undefined) throw refused(NO_SUCH_NAMESPACE);
          const { uuid, customMetadata: before } = namespaces.details(transaction, namespace);
          const customMetadata = fields.isNull("custom_metadata") ? {} : patched(before, fields.get("custom_metadata"));
          return { kind: "data", data: save(services, transaction, namespace, { uuid, customMetadata }) };
        },
      },
      delete: {
        summary: "Delete a namespace. The trash keeps it with its data, by default for seven days.",
        handler: async (context, fields) => {
          const { transaction } = context;
          const namespace = childNamed(services, transaction, nameOf(fields.get("path")));
          if (namespace === undefined) return { kind: "empty", warnings: [NO_SUCH_NAMESPACE] };
          const warnings = await leftBehindWarnings(services, context, namespace);
          if (!namespace.closing) close(services, context, namespace, onTrash);
          return { kind: "data", data: { status: "in-progress" }, ...(warnings.length > 0 && { warnings }) };
        },
      },
    },
    synopsis: "A tenant with its own mounts, policies, identities and tokens.",
    description:
      "A deleted namespace is unavailable as soon as the response is sent. It is shown as tainted until its leases " +
      "are revoked.",
  });
}

function create({ namespaces, mounts, trashedNamespaces }: Services, tx: Transaction, name: string): Namespace {
  const path = namespaceOf(tx).path + name;
  if (path.length > MAX_PATH_LENGTH || path.split("/").length > MAX_DEPTH) {
    throw refused(`the path of a namespace may have ${MAX_PATH_LENGTH} characters and ${MAX_DEPTH} levels`);
  }
  if (namespaces.tree(tx, "write").size + trashedNamespaces.count(tx) >= MAX_NAMESPACES) {
    throw refused(`a cluster may have ${MAX_NAMESPACES} namespaces, with those in the trash`);
  }
  requireFreeOfMounts({ mounts }, tx, name);
  return namespaces.create(tx, name);
}

function save({ namespaces }: Services, tx: Transaction, namespace: Namespace, details: NamespaceDetails): JsonMembers {
  if (namespace.closing) throw refused(`the namespace "${namespace.path}" is being deleted; try again when it is gone`);
  namespaces.putDetails(tx, namespace, details);
  return namespaceBody(namespace, details);
}

function close(services: Services, context: SystemContext, namespace: Namespace, onTrash: NamespaceHook): void {
  const tx = context.transaction;
  const { namespaces, namespaceKeys, mounts } = services;
  // Throws if the namespace is sealed: revoking its leases needs its key.
  namespaceKeys.of(tx, namespace);
  if (namespaces.tree(tx, "write").children(namespace).length > 0) {
    throw refused("unable to delete namespace containing child namespaces");
  }
  if (namespace.lockHash !== "") throw refused(`the namespace "${namespace.path}" is locked; unlock it first`);
  namespaces.put(tx, { ...namespace, closing: true });
  if (context.putInTrash === undefined) mounts.disableAll(tx, [namespace]);
  else {
    trashNamespace(services, context, namespace);
    onTrash(tx, services.dependencies.barrier, namespace);
  }
}

/** Throws `LogicalError`. */
function patched(
  before: NamespaceDetails["customMetadata"],
  patch: JsonNode | undefined,
): NamespaceDetails["customMetadata"] {
  const metadata = new Map(Object.entries(before));
  for (const { key, value: node } of patch?.members() ?? []) {
    const value = node.asString();
    if (value !== undefined) metadata.set(key, value);
    else if (node.isNull()) metadata.delete(key);
    else throw refused("custom_metadata values must be strings");
  }
  const after = Object.fromEntries(metadata);
  if (Buffer.byteLength(JSON.stringify(after)) > MAX_METADATA_BYTES) {
    throw refused(`custom_metadata may take ${MAX_METADATA_BYTES} bytes`);
  }
  return after;
}
