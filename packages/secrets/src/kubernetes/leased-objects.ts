/** The service account, role and binding that exist in Kubernetes for one lease. */

import { apiServerOf, callApi, changeObject } from "@strongroom/cloud/engines";
import { type ApiServer, KubernetesError } from "@strongroom/cloud/kubernetes";
import {
  boundedWait,
  type HeldLease,
  type ImportedLeaseHooks,
  JsonRow,
  type LogicalStorage,
  type RevokeContext,
  refused,
} from "@strongroom/logical";
import { RETIRED, requireConnection } from "./config-row.ts";
import type { RoleRow } from "./role-row.ts";

export type Kind = "ServiceAccount" | "Role" | "ClusterRole" | "RoleBinding" | "ClusterRoleBinding";

/** Stored with the lease. */
export type LeasedObjects = {
  readonly namespace: string;
  /** Of all objects. */
  readonly name: string;
  /** In the order of creation and of deletion. The account is first: its deletion ends the token. */
  readonly kinds: readonly Kind[];
  /** Random. Distinguishes the objects from others that had the name before. */
  readonly owner: string;
  /** The name may be that of an object of others. Then `uids/OWNER` lists the objects that the engine has created. */
  readonly recordsUids?: true;
  /** A complete move has brought the lease. Vault has stored only the name, by which it deletes the objects too. */
  readonly isMoved?: true;
  readonly server?: string;
};

/** The `metadata.uid` of each object that the engine has created. */
export type Uids = Partial<Record<Kind, string | undefined>>;

const RBAC = "rbac.authorization.k8s.io";
const OWNER_ANNOTATION = "strongroom/owner";

const UIDS = new JsonRow<Uids>("the row of object IDs", { format: 1 });

export const MOVED_OBJECTS: ImportedLeaseHooks = {
  add(_context, { data }): LeasedObjects {
    const created: readonly (readonly [Kind, string])[] = [
      ["ServiceAccount", data.text("created_service_account")],
      [data.text("created_role_type") === "ClusterRole" ? "ClusterRole" : "Role", data.text("created_role")],
      [data.flag("cluster_role_binding") ? "ClusterRoleBinding" : "RoleBinding", data.text("created_role_binding")],
    ];
    const objects = created.filter(([, name]) => name !== "");
    const name = objects[0]?.[1] ?? "";
    if (objects.some((object) => object[1] !== name)) throw refused("its objects have different names");
    const namespace = data.required("service_account_namespace");
    return { namespace, name, kinds: objects.map(([kind]) => kind), owner: "moved", isMoved: true };
  },
};

export function kindsFor(role: RoleRow, { clusterWide }: { readonly clusterWide: boolean }): readonly Kind[] {
  if (role.serviceAccount !== "") return [];
  return [
    "ServiceAccount",
    ...(role.boundRole === "" ? [role.roleKind] : []),
    clusterWide ? "ClusterRoleBinding" : "RoleBinding",
  ];
}

/** The path of the objects of a kind. */
export function collectionPath(kind: Kind, namespace: string): readonly string[] {
  const group = kind === "ServiceAccount" ? ["api"] : ["apis", RBAC];
  const scope = kind.startsWith("Cluster") ? [] : ["namespaces", namespace];
  return [...group, "v1", ...scope, `${kind.toLowerCase()}s`];
}

export function manifestOf(kind: Kind, { namespace, name, owner }: LeasedObjects, role: RoleRow): object {
  const metadata = {
    name,
    labels: { ...role.labels, "app.kubernetes.io/managed-by": "strongroom" },
    annotations: { ...role.annotations, [OWNER_ANNOTATION]: owner },
  };
  switch (kind) {
    case "ServiceAccount":
      return { apiVersion: "v1", kind, metadata };
    case "Role":
    case "ClusterRole":
      return { apiVersion: `${RBAC}/v1`, kind, metadata, rules: role.rules.list };
    case "RoleBinding":
    case "ClusterRoleBinding": {
      const roleRef = { apiGroup: RBAC, kind: role.roleKind, name: role.boundRole || name };
      return {
        apiVersion: `${RBAC}/v1`,
        kind,
        metadata,
        roleRef,
        subjects: [{ kind: "ServiceAccount", name, namespace }],
      };
    }
  }
}

/** Stores the uids for the revocation. Undefined deletes them. */
export function writeUids(storage: LogicalStorage, { owner }: LeasedObjects, uids: Uids | undefined): void {
  if (uids === undefined) storage.delete(`uids/${owner}`);
  else UIDS.write(storage, `uids/${owner}`, uids);
}

export async function revokeObjects(context: RevokeContext, lease: HeldLease): Promise<void> {
  const { storage, mount } = context;
  const objects = lease.internal as LeasedObjects;
  if (objects.kinds.length === 0) return;
  const uids = UIDS.read(storage, `uids/${objects.owner}`);
  const hasSettings = await RETIRED.revoke(storage, lease, async (row) => {
    const server = apiServerOf(mount, requireConnection(mount, row));
    return deleteObjects(server, { objects, uids: uids ?? {} }, boundedWait(context.signal).signal);
  });
  if (!hasSettings) requireConnection(mount, undefined);
  if (uids !== undefined) await context.write((rows) => writeUids(rows, objects, undefined));
}

/**
 * Deletes the objects that are proven to be the lease's: by their uid, by their annotation, or by a random name. Those of a
 * moved lease go by their name. Returns false if there was none.
 */
export async function deleteObjects(
  server: ApiServer,
  { objects, uids }: { readonly objects: LeasedObjects; readonly uids: Uids },
  signal: AbortSignal,
): Promise<boolean> {
  const { namespace, name, kinds, owner, recordsUids, isMoved } = objects;
  let isFound = false;
  for (const kind of kinds) {
    const path = [...collectionPath(kind, namespace), name];
    let uid = uids[kind];
    if (uid === undefined && !isMoved) {
      const found = await callApi(server, { method: "GET", path }, signal).catch(ignoring([403, 404]));
      // A token is requested only after the uids are stored, so an object that stays here grants nothing to a client.
      if (
        found === undefined ? recordsUids : found.at("metadata", "annotations", OWNER_ANNOTATION)?.asString() !== owner
      )
        continue;
      uid = found?.at("metadata", "uid")?.asString();
    }
    const deletion = {
      method: "DELETE",
      path,
      ...(uid !== undefined && { body: { preconditions: { uid } } }),
    } as const;
    // 409: the name is another object's by now.
    const deleted = await changeObject(server, deletion, signal)
      .orRepeated()
      .catch(ignoring([404, 409]));
    if (deleted !== undefined) isFound = true;
  }
  return isFound;
}

function ignoring(statuses: readonly number[]): (error: unknown) => undefined {
  return (error) => {
    if (!(error instanceof KubernetesError) || !statuses.includes(error.responseStatus)) throw error;
  };
}
