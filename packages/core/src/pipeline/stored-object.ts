/**
 * The object that a write would change, as a read returns it. The read is no request: no policy decides about it, and it is
 * not audited. All functions need a transaction in the namespace of the target, which has not written yet.
 */

import {
  type AffectedSecret,
  callOf,
  effectOf,
  encodeJson,
  fieldsOf,
  type JsonNode,
  type JsonObject,
  LogicalError,
  type LogicalRequest,
  type LogicalStorage,
  type Operation,
  parseJson,
  presentAt,
  type RequestContext,
  refused,
  runCall,
  STORED_JSON_LIMITS,
} from "@strongroom/logical";
import { CompiledAcl } from "@strongroom/policy";
import { fromUtf8 } from "@strongroom/runtime";
import { clusterVersionOf } from "@strongroom/storage";
import { enclosingOwner, namespaceOf } from "../common/namespace.ts";
import { effectPathsOf, objectOn } from "../endpoint/effect-paths.ts";
import type { Requester } from "../endpoint/gatekeeper.ts";
import type { CoreServices } from "../endpoint/services.ts";
import { SystemContext } from "../endpoint/system-context.ts";
import type { SystemBackend } from "../endpoint/system-path.ts";
import { aclPathOf, type EngineTarget, type Target } from "../endpoint/target.ts";
import { CUBBYHOLE_MOUNT } from "../mounts/mount-entry.ts";
import type { Mount } from "../mounts/mount-table.ts";
import { PermissionDeniedError } from "../request/errors.ts";
import type { CoreRequest } from "../request/request.ts";
import { mandateOf } from "../standing/mandate.ts";
import { callerOf } from "../token/authenticator.ts";
import { otherPaths } from "./other-paths.ts";

export type InspectorServices = Parameters<typeof mandateOf>[0] &
  Pick<CoreServices, "dependencies" | "mounts" | "namespaces" | "policies" | "shares" | "tokens">;

/** A write, and the client that looks at it. */
export interface InspectedWrite extends Requester<InspectorServices> {
  readonly target: Target;
  readonly request: Omit<CoreRequest, "header">;
}

/** `unknown`: the route has no read that only looks, or the read fails. */
export type StoredObject = JsonNode | "absent" | "unknown";

type Watch = (path: string) => void;

/** A read adds its own members to what is stored. */
const LIMITS = { ...STORED_JSON_LIMITS, maxBytes: 2 * STORED_JSON_LIMITS.maxBytes };
const NO_ACCESS = new CompiledAcl([]);

/**
 * Returns the write as one to the route that reads its object. If its own route has no read, that is the route that its effect
 * names, provided that it sets fields of the object or deletes from it. A use of the object, such as a rotation, has none.
 */
export function atObject(write: InspectedWrite, operation: Operation, body: JsonObject | undefined): InspectedWrite {
  const { target, request, tx } = write;
  if (target.match === undefined || hasPlainRead(target)) return write;
  const { class: kind, sameAs, partOf, also, as } = effectOf(target.match.route, operation);
  const owner = sameAs ?? partOf;
  const pattern = as === "delete" || kind === "setting" ? (owner ?? also) : kind === "access" ? owner : undefined;
  if (pattern === undefined) return write;
  try {
    const question = { namespace: namespaceOf(tx), target, operation, request: { body, query: new Map() } };
    const object = objectOn(write, question, pattern);
    return object === undefined ? write : { ...write, target: object, request: { ...request, path: object.path } };
  } catch (error) {
    if (error instanceof LogicalError) return write;
    throw error;
  }
}

/** Describes the state from which a copy, a rotation or a restore takes its values. Undefined for other writes. */
export async function sourceOf(
  write: InspectedWrite,
  operation: Operation,
  body: JsonObject | undefined,
): Promise<unknown> {
  const { services, target, tx } = write;
  if (target.match === undefined) return undefined;
  const { route } = target.match;
  const request = { operation, body, query: new Map() };
  if (target.kind === "system" && target.declared?.source)
    return target.declared.source(tx, fieldsOf(target.match, request));
  if (target.kind === "engine" && route.comparison?.source) {
    const source = await route.comparison.source(
      engineContextOf(write, target.engine),
      fieldsOf(target.match, request),
    );
    services.dependencies.barrier.answeredList(tx);
    return source;
  }
  const { class: kind, also } = effectOf(route, operation);
  if (also === undefined || (kind !== "rotation" && kind !== "root-rotation")) return undefined;
  const object = objectOn(write, { namespace: namespaceOf(tx), target, operation, request }, also);
  if (object?.match === undefined) return undefined;
  const stored = await storedObject({ ...write, target: object });
  if (typeof stored === "string") return stored;
  const { fields, object: { computed = [] } = {} } = object.match.route;
  // A group of fields, such as a connection's details, has a name of its own.
  const settings = stored.members().filter(({ key, value }) => Object.hasOwn(fields, key) || value.isObject());
  return settings.flatMap(({ key, value }) => (computed.includes(key) ? [] : [key, fromUtf8(value.bytes())]));
}

/** Returns the secrets that a write adds, changes or removes as a whole. Undefined unless its route declares them. */
export async function affectedSecrets(
  write: InspectedWrite,
  request: Pick<LogicalRequest, "operation" | "body" | "query">,
): Promise<readonly AffectedSecret[] | undefined> {
  const { services, target, tx } = write;
  if (target.kind !== "engine" || target.match === undefined) return undefined;
  const context = engineContextOf(write, target.engine);
  const fields = fieldsOf(target.match, request, context);
  const secrets = await target.match.route.comparison?.secrets?.(context, fields, request.operation);
  services.dependencies.barrier.answeredList(tx);
  return secrets;
}

/** Returns the query with which a read finds the object of a write. Throws `LogicalError` if a field is invalid. */
export function selectingQuery(
  { match }: Target,
  request: Pick<LogicalRequest, "operation" | "body" | "query">,
): CoreRequest["query"] {
  const names = match?.route.comparison?.selectedBy;
  if (match === undefined || names === undefined) return new Map();
  const fields = fieldsOf(match, request);
  return new Map(
    names.flatMap((name) => {
      const value = fields.get(name);
      return typeof value === "string" ? [[name, [value]]] : [];
    }),
  );
}

/** `query` is that of the read. `watch` gets the path of each row that an engine reads. */
export async function storedObject(
  write: InspectedWrite,
  { query = new Map(), watch }: { readonly query?: CoreRequest["query"]; readonly watch?: Watch } = {},
): Promise<StoredObject> {
  const response = await storedResponse(write, query, watch);
  return typeof response === "string" ? response : response.isFound ? response.data : "absent";
}

/** Works like `storedObject`, and keeps the body of a 404, such as the number of a deleted version. */
export async function storedResponse(
  write: InspectedWrite,
  query: CoreRequest["query"],
  watch?: Watch,
): Promise<{ readonly isFound: boolean; readonly data: JsonNode } | "absent" | "unknown"> {
  const { target, request, bearer } = write;
  if (!hasPlainRead(target)) return "unknown";
  const { id, remoteAddress } = request;
  const read = { id, remoteAddress, path: target.below, query, caller: callerOf(bearer) };
  try {
    const call = callOf(target.match, { ...read, operation: "read", body: undefined, contentType: undefined });
    const context = target.kind === "engine" ? engineContextOf(write, target.engine, watch) : systemContextOf(write);
    const response = await runCall(call, context);
    if (response.kind === "not-found" || response.kind === "empty") return "absent";
    if (response.kind !== "data" || response.lease !== undefined) return "unknown";
    return { isFound: response.status !== 404, data: parseJson(encodeJson(response.data), LIMITS).root };
  } catch (error) {
    if (error instanceof LogicalError || error instanceof PermissionDeniedError) return "unknown";
    throw error;
  } finally {
    // The read may list, as for the members of a group. The write's own handler guards what it depends on.
    write.services.dependencies.barrier.answeredList(write.tx);
  }
}

/**
 * Returns the rows that hold an engine's object, with its secrets: those that its read looks at. A route without a read
 * keeps its object in the row of its own path.
 */
export async function storedRows(write: InspectedWrite, target: EngineTarget): Promise<readonly Uint8Array[]> {
  const paths = new Set<string>();
  if (hasPlainRead(target)) await storedObject(write, { watch: (path) => paths.add(path) });
  else paths.add(target.below);
  const storage = write.services.mounts.storage(write.tx, target.engine);
  return [...paths].flatMap((path) => storage.get(path) ?? []);
}

/** True if the client's policies allow a plain read of the target, without an approval. */
export function mayRead(
  { services, tx, bearer, target, request }: InspectedWrite,
  systems: readonly SystemBackend[],
  query?: CoreRequest["query"],
): boolean {
  const path = aclPathOf(target, request.path, (mount) => services.mounts.storage(tx, mount));
  const acl = services.policies.aclWith(tx, bearer.entry, bearer.identity, "read");
  const namespace = namespaceOf(tx);
  const home = enclosingOwner(namespace, bearer.entry);
  if (home === undefined || acl.checkParameters({ ...path, operation: "read" }, query).outcome !== "allowed")
    return false;
  return (
    acl.gateOn(effectPathsOf({ services, systems, tx, home }, { namespace, target, operation: "read" })) === undefined
  );
}

export function systemContextOf({ services, tx, nowMs, bearer, target, request }: InspectedWrite): SystemContext {
  const { entropy } = services.dependencies;
  const namespace = namespaceOf(tx);
  return new SystemContext({
    namespace,
    nowMs,
    presentMs: () => presentAt(services.dependencies.store, nowMs),
    mount: target.mount,
    entropy,
    request,
    transaction: tx,
    pacer: tx.pacer,
    bearer,
  });
}

/** A cubbyhole belongs to one token, so no other client can look at it. */
function hasPlainRead(target: Target): boolean {
  const read = target.match?.route.operations.read;
  if (read === undefined || read.writes || read.prepare !== undefined) return false;
  return target.kind === "engine"
    ? target.engine.entry.type !== CUBBYHOLE_MOUNT.type
    : target.declared?.run === "transaction";
}

/** It has nothing of the client, so that approvers and the requester get the same object. */
export function engineContextOf(
  { services, tx, nowMs }: Pick<InspectedWrite, "services" | "tx" | "nowMs">,
  mount: Mount,
  watch?: Watch,
): RequestContext {
  const { mounts, dependencies } = services;
  return {
    storage: readOnly(mounts.storage(tx, mount), watch),
    nowMs,
    presentMs: () => presentAt(services.dependencies.store, nowMs),
    mount: mount.info,
    entropy: dependencies.entropy,
    others: otherPaths(services, tx, "read", () => NO_ACCESS, { trail: { read: notAllowed } }),
    mandateOf: (delegation) => mandateOf(services, tx, delegation, "read"),
    clusterVersion: () => clusterVersionOf(tx),
  };
}

function readOnly(storage: LogicalStorage, watch?: Watch): LogicalStorage {
  const watched = (path: string): string => {
    watch?.(path);
    return path;
  };
  return {
    get: (path) => storage.get(watched(path)),
    decoded: (path, decode) => storage.decoded(watched(path), decode),
    list: (prefix, options) => storage.list(prefix, options),
    pacer: storage.pacer,
    findPlugin: storage.findPlugin,
    put: notAllowed,
    delete: notAllowed,
  };
}

function notAllowed(): never {
  throw refused("this read does more than look at its object");
}
