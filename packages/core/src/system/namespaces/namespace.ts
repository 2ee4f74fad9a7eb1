/** `sys/namespaces/:name`: create, read, change and delete a child of the request's namespace. */
import type { DataResponse, JsonNode } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { randomUuid } from "../../common/base62.ts";
import { inNamespace, type Namespace, namespaceOf, ownedBy } from "../../common/namespace.ts";
import { tokenMountOf } from "../../mounts/mount-entry.ts";
import type { NamespaceDetails } from "../../namespaces/namespace-store.ts";
import { NAMESPACES } from "../../node/cluster-view.ts";
import { refused } from "../refused.ts";
import type { CoreServices } from "../services.ts";
import { defineSystemPath, type SystemPath } from "../system-path.ts";
import { NO_SUCH_NAMESPACE, namespaceBody } from "./namespace-body.ts";

/** ASCII without wildcards, so that a name is unambiguous in policies, headers and logs. */
const NAME = /^[\w-][\w.-]*$/;
const RESERVED = ["root", "sys", "audit", "auth", "cubbyhole", "identity"];
const MAX_PATH_LENGTH = 512;
const MAX_DEPTH = 16;
/** Every worker keeps the whole tree in memory. */
const MAX_NAMESPACES = 20_000;
const MAX_METADATA_BYTES = 8192;

/** OpenBao's endpoints for namespaces that are sealed separately. */
const SEAL_ENDPOINT = /\/(?:seal|unseal|seal-status|delete-sealed)$/;
const NO_SEAL = "a namespace cannot have a seal of its own; lock it to refuse its requests";

export function namespacePath(services: CoreServices): SystemPath {
  const { namespaces } = services;
  return defineSystemPath({
    pattern: "namespaces/*path",
    access: "policy",
    run: "transaction",
    reply: "envelope",
    fields: {
      path: { type: "string", description: "The namespace's name.", default: "" },
      custom_metadata: { type: "object", description: "Strings that describe it. In a patch, null removes a key." },
      seal: { type: "json", description: "Must be empty: all namespaces share the cluster's seal." },
    },
    operations: {
      read: {
        summary: "A namespace.",
        handler: ({ transaction }, fields) => {
          const namespace = childNamed(services, transaction, nameOf(fields.get("path")));
          if (namespace === undefined) return { kind: "not-found" };
          return { kind: "data", data: namespaceBody(namespace, namespaces.details(transaction, namespace)) };
        },
      },
      update: {
        summary: "Create a namespace, or replace its metadata.",
        handler: async ({ transaction, entropy }, fields) => {
          const seal = fields.get("seal");
          if (seal !== undefined && seal.asString() !== "") throw refused(NO_SEAL);
          const name = nameOf(fields.get("path"));
          const customMetadata = patched({}, fields.get("custom_metadata"));
          const known = childNamed(services, transaction, name);
          const uuid = known === undefined ? randomUuid(entropy) : namespaces.details(transaction, known).uuid;
          const namespace = known ?? (await create(services, transaction, name));
          return save(services, transaction, namespace, { uuid, customMetadata });
        },
      },
      patch: {
        summary: "Change a namespace's metadata.",
        handler: ({ transaction }, fields) => {
          const namespace = childNamed(services, transaction, nameOf(fields.get("path")));
          if (namespace === undefined) throw refused(NO_SUCH_NAMESPACE);
          const { uuid, customMetadata: before } = namespaces.details(transaction, namespace);
          const customMetadata = fields.isNull("custom_metadata") ? {} : patched(before, fields.get("custom_metadata"));
          return save(services, transaction, namespace, { uuid, customMetadata });
        },
      },
      delete: {
        summary: "Delete a namespace with all its data.",
        handler: ({ transaction }, fields) => {
          const namespace = childNamed(services, transaction, nameOf(fields.get("path")));
          if (namespace === undefined) return { kind: "empty", warnings: [NO_SUCH_NAMESPACE] };
          if (!namespace.closing) close(services, transaction, namespace);
          return { kind: "data", data: { status: "in-progress" } };
        },
      },
    },
    synopsis: "A tenant with its own mounts, policies, identities and tokens.",
    description:
      "A deleted namespace is unavailable as soon as the response is sent. It is shown as tainted until its leases " +
      "are revoked and its data is deleted.",
  });
}

/** Throws `LogicalError`. */
function nameOf(given: string): string {
  const name = given.replace(/\/$/, "");
  if (SEAL_ENDPOINT.test(name)) throw refused(NO_SEAL);
  if (name.includes("/")) throw refused("namespace name cannot contain /");
  if (!NAME.test(name))
    throw refused("a namespace name consists of letters, digits and _ - . and does not begin with a dot");
  if (RESERVED.includes(name.toLowerCase())) {
    throw refused(`"${name}/" is a reserved path and cannot be used as a namespace name`);
  }
  return name;
}

function childNamed({ namespaces }: CoreServices, tx: Transaction, name: string): Namespace | undefined {
  return namespaces.tree(tx, "read").at(`${namespaceOf(tx).path}${name}/`);
}

async function create(
  { namespaces, mounts, dependencies }: CoreServices,
  tx: Transaction,
  name: string,
): Promise<Namespace> {
  const { clusterVersion = 1 } = await dependencies.cluster.status();
  if (clusterVersion < NAMESPACES) {
    throw refused("a member of the cluster runs an older version without namespaces: upgrade all members first");
  }
  const path = namespaceOf(tx).path + name;
  if (path.length > MAX_PATH_LENGTH || path.split("/").length > MAX_DEPTH) {
    throw refused(`the path of a namespace may have ${MAX_PATH_LENGTH} characters and ${MAX_DEPTH} levels`);
  }
  if (namespaces.tree(tx, "write").all.length >= MAX_NAMESPACES) {
    throw refused(`a cluster may have ${MAX_NAMESPACES} namespaces`);
  }
  const mount = mounts.table(tx, "write").state.mounts.find((entry) => entry.path.startsWith(`${name}/`));
  if (mount !== undefined) throw refused(`new namespace conflicts with existing mount: ${mount.path}`);
  return namespaces.create(tx, name);
}

function save(
  { namespaces }: CoreServices,
  tx: Transaction,
  namespace: Namespace,
  details: NamespaceDetails,
): DataResponse {
  if (namespace.closing) throw refused(`the namespace "${namespace.path}" is being deleted; try again when it is gone`);
  namespaces.putDetails(tx, namespace, details);
  return { kind: "data", data: namespaceBody(namespace, details) };
}

/** Only root tokens have no lease, so disabling `auth/token/` and the auth methods revokes all tokens of a namespace. */
function close(services: CoreServices, tx: Transaction, namespace: Namespace): void {
  const { namespaces, mounts } = services;
  if (namespaces.tree(tx, "write").children(namespace).length > 0) {
    throw refused("unable to delete namespace containing child namespaces");
  }
  if (namespace.lockHash !== "") throw refused(`the namespace "${namespace.path}" is locked; unlock it first`);
  namespaces.put(tx, { ...namespace, closing: true });
  const tokens = tokenMountOf(ownedBy(namespace));
  inNamespace(tx, namespace, () =>
    mounts.change(tx, (state) => ({ mounts: [], closing: [...state.closing, ...state.mounts, tokens], tuned: [] })),
  );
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
