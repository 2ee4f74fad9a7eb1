/** `creds/:name`: creates a token for the role, and the objects that it needs. */

import { apiServerOf, callApi, changeObject, selectsNamespace } from "@strongroom/cloud/engines";
import { type ApiServer, KubernetesError } from "@strongroom/cloud/kubernetes";
import {
  aheadMs,
  boundedWait,
  definePath,
  type EffectContext,
  type EffectResult,
  type FieldSchemas,
  type Fields,
  LogicalError,
  type LogicalRequest,
  type LogicalResponse,
  NoEffectError,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type RequestContext,
  refused,
  type Times,
  timesOf,
} from "@strongroom/logical";
import { HttpCallError } from "@strongroom/logical/http";
import { present, toHex } from "@strongroom/runtime";
import { IRREVOCABLE_TTL_SECONDS, recordIrrevocable } from "../common/irrevocable.ts";
import { nameOf } from "../common/name-field.ts";
import { CONFIG, RETIRED, requireConnection } from "./config-row.ts";
import {
  collectionPath,
  deleteObjects,
  type Kind,
  kindsFor,
  type LeasedObjects,
  manifestOf,
  type Uids,
  writeUids,
} from "./leased-objects.ts";
import { checkObjectName, makeName } from "./names.ts";
import { ROLES, type RoleRow, usesMountTtl } from "./role-row.ts";

const FIELDS = {
  name: { type: "string", description: "The name of the role." },
  kubernetes_namespace: { type: "string", description: "The namespace; optional if the role allows only one." },
  cluster_role_binding: { type: "bool", description: "Bind a ClusterRole in all namespaces.", default: false },
  ttl: { type: "duration", description: "The lifetime of the token (default: the role's)." },
  audiences: { type: "comma-string-slice", description: "The audiences of the token (default: the role's)." },
} as const satisfies FieldSchemas;

/** Kubernetes issues no shorter token. */
const MIN_TOKEN_SECONDS = 600;
/** For the difference between the clocks. */
const EXPIRY_TOLERANCE_MS = 60_000;

/** Refusals that no other request of the client would avoid: the engine's token is invalid, or it is throttled. */
const ENGINE_FAULTS: ReadonlySet<number> = new Set([401, 429]);

interface TokenOrder {
  readonly role: RoleRow;
  readonly objects: LeasedObjects;
  readonly audiences: readonly string[];
  readonly lease: { readonly issueTimeMs: number; readonly expireTimeMs: number };
  readonly times: Times;
}

export const pathCreds: PathDefinition = definePath({
  pattern: "creds/:name",
  leased: true,
  task: { title: "Get a token", names: "roles" },
  effect: "credential",
  returnsSecrets: ["service_account_token"],
  form: { common: ["kubernetes_namespace", "ttl"] },
  caseless: true,
  emptyIsAbsent: true,
  fields: FIELDS,
  operations: {
    update: { summary: "Create a token of a service account.", longestMs: OUTSIDE_LIMIT_MS, handler: create },
  },
  synopsis: "Creates tokens of service accounts.",
  description: "New accounts, roles and bindings are deleted when the lease ends. The lease cannot be renewed.",
});

function create(context: RequestContext, request: LogicalRequest, fields: Fields<typeof FIELDS>): LogicalResponse {
  const { storage, mount, nowMs, entropy } = context;
  const roleName = nameOf(fields).toLowerCase();
  const role = ROLES.read(storage, roleName);
  if (role === undefined) throw refused(`role '${roleName}' does not exist`);
  const row = CONFIG.read(storage);
  const connection = requireConnection(mount, row);
  const clusterWide = fields.get("cluster_role_binding");
  if (clusterWide && role.roleKind === "Role") throw refused("a ClusterRoleBinding cannot refer to a Role");
  // A binding in all namespaces would get around the role's list.
  if (clusterWide && !role.namespaces.includes("*"))
    throw refused("cluster_role_binding requires a role whose allowed_kubernetes_namespaces is *");
  const displayName = request.caller?.displayName ?? "";
  const objects: LeasedObjects = {
    namespace: checkObjectName(fields.get("kubernetes_namespace") ?? onlyNamespace(role), {
      field: "kubernetes_namespace",
    }),
    name: makeName(role, { displayName, roleName, nowMs, entropy }),
    kinds: kindsFor(role, { clusterWide }),
    owner: toHex(entropy.bytes(16)),
    ...(role.nameTemplate !== "" && role.serviceAccount === "" && { recordsUids: true }),
    ...(row && RETIRED.markOf(row)),
  };
  const wanted = fields.get("audiences") ?? [];
  const audiences = wanted.length > 0 ? wanted : role.audiences;
  const origin = context.origin?.();
  return {
    kind: "effect",
    lease: {
      ttlSeconds: fields.get("ttl") || defaultTtlOf(role, context),
      maxTtlSeconds: role.maxTtlSeconds,
      renewable: false,
      internal: objects,
    },
    run: async (effect) => {
      const order = {
        role,
        objects,
        audiences,
        lease: present(effect.lease, "the effect has a lease"),
        times: timesOf(effect),
      };
      const result = await issue(effect, serverForEffect(mount, connection), order);
      // Only the deletion of its account ends a token.
      if (role.serviceAccount !== "") {
        const expiresMs = order.lease.expireTimeMs + EXPIRY_TOLERANCE_MS;
        const row = { rolePath: ROLES.path(roleName), origin, endMs: expiresMs - aheadMs(order.times), expiresMs };
        await effect.write((rows) => recordIrrevocable(rows, objects.owner, row));
      }
      return result;
    },
  };
}

/** Returns 0 for the mount's. */
function defaultTtlOf(role: RoleRow, { mount }: RequestContext): number {
  if (usesMountTtl(role) !== false) return role.ttlSeconds;
  return Math.min(IRREVOCABLE_TTL_SECONDS, mount.config.defaultLeaseTtlSeconds, role.maxTtlSeconds || Infinity);
}

function onlyNamespace({ namespaces: [first, ...others], selector }: RoleRow): string {
  if (first !== undefined && first !== "*" && others.length === 0 && selector.text === "") return first;
  throw refused("kubernetes_namespace is required, because the role allows several");
}

async function issue(effect: EffectContext, server: ApiServer, order: TokenOrder): Promise<EffectResult> {
  const { role, objects } = order;
  const { signal } = boundedWait(effect.signal);
  await checkNamespace(server, order, signal).catch(withoutEffect);
  const uids: Uids = {};
  const created = (): readonly Kind[] => objects.kinds.filter((kind) => kind in uids);
  const record = async (known: Uids | undefined): Promise<void> => {
    if (objects.recordsUids && created().length > 0)
      await effect.write((storage) => writeUids(storage, objects, known));
  };
  try {
    try {
      for (const kind of objects.kinds) {
        const body = manifestOf(kind, objects, role);
        const made = await changeObject(
          server,
          { method: "POST", path: collectionPath(kind, objects.namespace), body },
          signal,
        ).orUndone();
        uids[kind] = made.at("metadata", "uid")?.asString();
      }
    } finally {
      await record(uids);
    }
    return await requestToken(server, order, signal);
  } catch (error) {
    if (error instanceof HttpCallError && error.unsent && created().length === 0) withoutEffect(error);
    if (!(error instanceof KubernetesError) || error.responseStatus < 400 || error.responseStatus >= 500) throw error;
    // The engine may have no permission to delete the refused kind either, so a revocation would never succeed.
    await deleteObjects(server, { objects: { ...objects, kinds: created() }, uids }, signal);
    await record(undefined);
    throw new NoEffectError(ENGINE_FAULTS.has(error.responseStatus) ? error : refused(error.message));
  }
}

function serverForEffect(...args: Parameters<typeof apiServerOf>): ApiServer {
  try {
    return apiServerOf(...args);
  } catch (error) {
    return withoutEffect(error);
  }
}

function withoutEffect(error: unknown): never {
  throw error instanceof LogicalError ? new NoEffectError(error) : error;
}

async function checkNamespace(
  server: ApiServer,
  { role: { namespaces, selector }, objects: { namespace } }: TokenOrder,
  signal: AbortSignal,
): Promise<void> {
  if (namespaces.includes("*") || namespaces.includes(namespace)) return;
  const isSelected = await selectsNamespace(server, { selector, namespace }, signal).catch((error: unknown) => {
    if (error instanceof KubernetesError && error.responseStatus === 404) return false;
    throw error;
  });
  if (isSelected) return;
  throw refused(`kubernetes_namespace '${namespace}' is not allowed by the role`);
}

async function requestToken(
  server: ApiServer,
  { objects: { namespace, name, kinds }, audiences, lease, times }: TokenOrder,
  signal: AbortSignal,
): Promise<EffectResult> {
  const leaseSeconds = Math.round((lease.expireTimeMs - lease.issueTimeMs) / 1000);
  // The token of a new account ends with the account, so its lease may be shorter than Kubernetes allows.
  const expirationSeconds = kinds.length > 0 ? Math.max(leaseSeconds, MIN_TOKEN_SECONDS) : leaseSeconds;
  const body = { apiVersion: "authentication.k8s.io/v1", kind: "TokenRequest", spec: { audiences, expirationSeconds } };
  const path = [...collectionPath("ServiceAccount", namespace), name, "token"];
  const status = (await callApi(server, { method: "POST", path, body }, signal)).at("status");
  const token = status?.at("token")?.asString();
  if (!token) throw new LogicalError("external_error", "the answer of the Kubernetes API server contains no token");
  const expiryMs = Date.parse(status?.at("expirationTimestamp")?.asString() ?? "");
  const isShortened = expiryMs < lease.expireTimeMs - aheadMs(times) - EXPIRY_TOLERANCE_MS;
  return {
    kind: "data",
    data: { service_account_name: name, service_account_namespace: namespace, service_account_token: token },
    ...(isShortened && {
      warnings: [`the token expires before its lease, at ${new Date(expiryMs).toISOString()}: request a shorter ttl`],
    }),
  };
}
