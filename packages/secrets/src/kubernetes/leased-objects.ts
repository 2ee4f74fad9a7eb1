/** The service account, role and binding that exist in Kubernetes for one lease. */
import { type ApiServer, apiServerOf, callApi, KubernetesError } from "@strongroom/cloud/kubernetes";
import { boundedWait, type HeldLease, type PrepareContext } from "@strongroom/logical";
import { requireConnection } from "./config-row.ts";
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
};

const RBAC = "rbac.authorization.k8s.io";
const OWNER_ANNOTATION = "strongroom/owner";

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

export async function revokeObjects(
  { storage, mount, signal }: PrepareContext,
  { internal }: HeldLease,
): Promise<void> {
  const objects = internal as LeasedObjects;
  if (objects.kinds.length === 0) return;
  await deleteObjects(await apiServerOf(mount, requireConnection(mount, storage)), objects, boundedWait(signal).signal);
}

/** An object that does not exist is no error. One of another owner is kept, if the engine may read it. */
export async function deleteObjects(
  server: ApiServer,
  { namespace, name, kinds, owner }: LeasedObjects,
  signal: AbortSignal,
): Promise<void> {
  for (const kind of kinds) {
    const path = [...collectionPath(kind, namespace), name];
    const found = await callApi(server, { method: "GET", path }, signal).catch(ignoring([403, 404]));
    if (found !== undefined && found.at("metadata", "annotations", OWNER_ANNOTATION)?.asString() !== owner) continue;
    await callApi(server, { method: "DELETE", path }, signal).catch(ignoring([404]));
  }
}

function ignoring(statuses: readonly number[]): (error: unknown) => undefined {
  return (error) => {
    if (!(error instanceof KubernetesError) || !statuses.includes(error.responseStatus)) throw error;
  };
}
