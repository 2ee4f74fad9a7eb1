/** A held write beside its stored object: what it would change now, and what an approval of it stands for. */
import { createHash } from "node:crypto";
import { inNamespaceAsync } from "@strongroom/core/common";
import type { CoreServices, SystemBackend, SystemContext } from "@strongroom/core/endpoint";
import {
  atObject,
  type InspectedWrite,
  type InspectorServices,
  type StoredObject,
  selectingQuery,
  sourceOf,
  storedObject,
} from "@strongroom/core/pipeline";
import { effectOf, type SecretState } from "@strongroom/logical";
import { toHex, utf8 } from "@strongroom/runtime";
import { obstacleOfKeys, sentKeys } from "./blind-write.ts";
import { type Comparison, compareWrite, type Write } from "./compared-write.ts";
import type { FoundRequest } from "./held-requests.ts";
import type { HeldCall, HeldRequest, Payload } from "./request-rows.ts";
import type { SecretScope } from "./secret-place.ts";
import { bodyOf, fieldsOf, heldTarget } from "./shown-parameters.ts";

export interface HeldWrite extends InspectedWrite, Write {
  readonly payload: Payload;
  /** The write at the path that reads its object. */
  readonly object: InspectedWrite;
  readonly stored: StoredObject;
  /** Undefined if the write cannot be compared with an object. */
  readonly comparison: Comparison | undefined;
  /** Changes with the stored values that the write replaces, and with its source. It is keyed, so it tells nothing about them. */
  readonly basis: string;
  /** Set for a write of secrets. */
  readonly secret: WrittenSecret | undefined;
}

interface WrittenSecret {
  /** Changes with each later write that this one would undo. It is keyed like the basis. */
  readonly state: string;
  /** True if such a write has come since the request was made. */
  readonly isOvertaken: boolean;
  /** The reason why its requester cannot write one of the keys without reading them. */
  readonly obstacle: string | undefined;
}

/** Who looks at a held write. */
export interface Viewer {
  readonly services: InspectorServices & Pick<CoreServices, "namespaceKeys">;
  readonly systems: readonly SystemBackend[];
  readonly context: Pick<SystemContext, "transaction" | "nowMs" | "bearer" | "request" | "recordRead">;
}

/** A viewer that has a request of its own, and not a watch. */
export interface Inspector extends Viewer {
  readonly services: Viewer["services"] & Pick<CoreServices, "trash">;
  readonly context: SystemContext;
}

const ID_BYTES = 16;

/**
 * Runs `body` in the namespace of a held write. Returns undefined for any other request, for one that has ended, and if no
 * route serves its path.
 */
export async function withHeldWrite<T>(
  { services, systems, context }: Viewer,
  found: FoundRequest,
  body: (write: HeldWrite) => T | Promise<T>,
): Promise<T | undefined> {
  const payload = found.requests.payloadOf(found.request);
  const held = payload && heldTarget(found, payload, systems);
  if (payload === undefined || held === undefined) return undefined;
  const { transaction: tx, nowMs, bearer } = context;
  const request = { ...context.request, namespace: payload.namespace, path: payload.path };
  return await inNamespaceAsync(tx, held.place, async () => {
    const write = await heldWrite(
      { services, tx, nowMs, bearer, request, target: held.target },
      found.request,
      payload,
    );
    return write && body(write);
  });
}

/** Returns the scope in which the paths of a held request begin where its requester has sent them. */
export function scopeOf(
  { services, systems, context }: Viewer,
  { requests }: FoundRequest,
  payload: Payload,
): SecretScope {
  const { transaction: tx, nowMs, bearer } = context;
  const request = { ...context.request, namespace: payload.namespace };
  return { services, systems, tx, nowMs, bearer, request, home: requests.home };
}

/** The transaction must be in the namespace of the write. Returns undefined for a read or a list. */
export async function heldWrite(
  inspected: InspectedWrite,
  held: HeldRequest,
  payload: Payload,
): Promise<HeldWrite | undefined> {
  const { services, tx, target } = inspected;
  const route = target.match?.route;
  if (route === undefined || !isWrite(held)) return undefined;
  const write = { route, fields: fieldsOf(target), operation: held.subject.operation, body: bodyOf(payload) };
  const object = atObject(inspected, write.operation, write.body);
  const stored = await storedObject(object, {
    query: selectingQuery(target, { ...write, query: new Map(payload.query) }),
  });
  const size = (payload.body?.length ?? 0) + (typeof stored === "string" ? 0 : stored.bytes().length);
  await tx.pacer.step(size);
  const whole = wholeWrite(write, object, payload);
  const compared =
    stored === "unknown" ? undefined : compareWrite(whole ?? write, stored === "absent" ? undefined : stored);
  const source = await sourceOf(inspected, write.operation, write.body);
  const replaced = payload.isBlind ? storedState(inspected)?.versions : compared?.basis;
  const digestOf = (own: unknown): string => {
    const digest = createHash("sha256")
      .update(JSON.stringify([own, target.mount.uuid, replaced]))
      .update(JSON.stringify(source) ?? "")
      .digest("hex");
    return toHex(services.tokens.store.hash(utf8(`basis of an approval ${digest}`)).subarray(0, ID_BYTES));
  };
  const basis = digestOf(held.id);
  const secret = await writtenSecret({ ...inspected, ...write, payload }, held, digestOf);
  // A write without fields to another route's object does something that no entry would show.
  const isSilent = object !== inspected && compared?.entries.length === 0;
  const comparison = whole !== undefined || isSilent ? undefined : compared;
  return { ...inspected, ...write, payload, object, stored, comparison, basis, secret };
}

/** A patch and a write of settings replace only what they name, which `digestOf` covers. Any other depends on all versions. */
async function writtenSecret(
  write: InspectedWrite & Write & Pick<HeldWrite, "payload">,
  { createdMs }: HeldRequest,
  digestOf: (own: unknown) => string,
): Promise<WrittenSecret | undefined> {
  const { target, route, operation, body, payload } = write;
  if (target.kind !== "engine" || target.backend.secretState === undefined) return undefined;
  const name = target.match?.captures.get("path");
  if (name === undefined && route.comparison?.action === undefined) return undefined;
  const stored = storedState(write);
  const isPartial = operation === "patch" || effectOf(route, operation).class === "setting";
  const state = digestOf([createdMs, stored?.createdMs, isPartial ? "" : stored?.versions]);
  const { askedState } = payload;
  const isOvertaken = askedState === undefined ? (stored?.writtenMs ?? 0) > createdMs : state !== askedState;
  const obstacle = payload.isBlind && (await obstacleOfKeys(write, sentKeys(write, body)));
  return { state, isOvertaken, obstacle };
}

function storedState({ services, tx, target }: InspectedWrite): SecretState | undefined {
  const name = target.match?.captures.get("path");
  if (target.kind !== "engine" || name === undefined || name.split("/").includes("")) return undefined;
  return target.backend.secretState?.(services.mounts.storage(tx, target.engine), name);
}

/** For a write whose fields do not say what it replaces, returns one that replaces all of its object. */
function wholeWrite(write: Write, { target }: InspectedWrite, { query }: Payload): Write | undefined {
  // A recovery replaces all of a secret with what a snapshot has.
  if (query.some(([name]) => name === "recover_snapshot_id")) return { ...write, body: undefined };
  const route = target.match?.route ?? write.route;
  if (route === write.route || effectOf(write.route, write.operation).as !== "delete") return undefined;
  return { route, fields: fieldsOf(target), operation: "delete", body: undefined };
}

export function isWrite(request: HeldRequest): request is HeldRequest & { readonly subject: HeldCall } {
  return request.subject.kind === "call" && !["read", "list"].includes(request.subject.operation);
}

/** True if the object has changed since the last approval, in a way that matters to the write. */
export function isOutdated({ payload, basis }: HeldWrite): boolean {
  return payload.basis !== undefined && payload.basis !== "" && payload.basis !== basis;
}
