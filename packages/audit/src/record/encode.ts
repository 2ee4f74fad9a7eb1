/**
 * Encodes records in Vault's form: the same members in the same order, and empty ones left out as in Vault. Uses string
 * concatenation, because the records of a request and its response share most of their text.
 */
import { createHash } from "node:crypto";
import { encodedLength } from "@strongroom/json";
import { type Ended, encodeJson, formatTimestamp, type JsonValue, RawJson } from "@strongroom/logical";
import type { AuditSalt } from "../salt.ts";
import { hashedData } from "./leaf-hasher.ts";
import { quote, quoteAll } from "./quote.ts";
import { tokenIdOf } from "./token-id.ts";
import type {
  AuditAuth,
  AuditDecision,
  AuditMount,
  AuditRequest,
  AuditResponse,
  AuditWrap,
  Justification,
} from "./types.ts";

/** For longer lists only the length is recorded, whatever a device requests. */
const MAX_LIST_KEYS = 1000;
const MAX_LIST_INFO_BYTES = 1024 * 1024;

export interface EncodeOptions {
  readonly salt: AuditSalt;
  /** Records accessors in clear. */
  readonly clearAccessors: boolean;
}

/** A caller's `auth` member, split where the decision about each request is inserted. */
export interface EncodedAuth {
  readonly before: string;
  readonly after: string;
  /** The token and its accessor as members of `request`. */
  readonly token: string;
  /** Belongs to `request`. */
  readonly clientId: string;
  /** The result of `authJson` for the caller's previous request. */
  last?: { readonly decision: AuditDecision; readonly json: string };
  /** The result of `countedAuthJson`, once it was needed. */
  counted?: string;
}

export function encodeAuth(auth: AuditAuth, options: EncodeOptions): EncodedAuth {
  const token = auth.clientToken === undefined ? "" : options.salt.hash(auth.clientToken);
  const accessor = hashedAccessor(auth.accessor, options);
  const before = new Members()
    .text("client_token", token)
    .text("accessor", accessor)
    .text("display_name", auth.displayName)
    .texts("policies", auth.policies)
    .texts("token_policies", auth.tokenPolicies)
    .texts("identity_policies", auth.identityPolicies)
    .flag("no_default_policy", auth.noDefaultPolicy);
  const after = new Members()
    .json("metadata", mapJson(auth.metadata, quote))
    .number("num_uses", auth.numUses)
    .number("remaining_uses", auth.remainingUses)
    .text("entity_id", auth.entityId)
    .text("token_type", auth.tokenType)
    .number("token_ttl", auth.tokenTtlSeconds)
    .text("token_issue_time", auth.tokenIssueTimeMs === undefined ? "" : formatTimestamp(auth.tokenIssueTimeMs));
  if (auth.lineage !== undefined) {
    const hmac = accessor === "" ? token : options.clearAccessors ? options.salt.hash(accessor) : accessor;
    after.json("lineage", lineageJson(auth.lineage, hmac, options.salt));
  }
  return {
    before: before.inner,
    after: after.inner,
    token: tokenMembers(token, accessor),
    clientId: clientIdOf(auth),
  };
}

/** Names tokens by their ids even if accessors are recorded in clear, so no device needs it rewritten. */
function lineageJson({ role, creator }: NonNullable<AuditAuth["lineage"]>, hmac: string, salt: AuditSalt): string {
  return new Members()
    .text("token", tokenIdOf(hmac))
    .text("role", role)
    .texts(
      "creators",
      creator?.accessors.flatMap((accessor) => tokenIdOf(salt.hash(accessor)) ?? []),
    )
    .texts("creator_roles", creator?.roles)
    .text("login", creator?.displayName)
    .text("entity_id", creator?.entityId)
    .texts("creator_entity_ids", creator?.entityIds)
    .object();
}

/**
 * Vault's id of a client for counting: the entity, or without one all tokens with the same policies, by
 * SHA-256(policies in order, joined by 0x7f ‖ 0x00 ‖ namespace).
 */
function clientIdOf({ entityId, policies = [], namespaceId = "root" }: AuditAuth): string {
  if (entityId !== undefined && entityId !== "") return entityId;
  const named = `${[...policies].sort().join("\u007f")}\u0000${namespaceId}`;
  return createHash("sha256").update(named).digest("base64");
}

/** The value of `auth`, or empty. */
export function authJson(auth: EncodedAuth | undefined, decision: AuditDecision | undefined): string {
  if (auth === undefined || decision === undefined) return authMembers(auth, decision).object();
  if (auth.last === undefined || !isSameDecision(auth.last.decision, decision))
    auth.last = { decision, json: `{${authMembers(auth, decision).flat()}}` };
  return auth.last.json;
}

function isSameDecision(one: AuditDecision, other: AuditDecision): boolean {
  return (
    one.allowed === other.allowed &&
    one.namespaceId === other.namespaceId &&
    one.grantingPolicies.length === other.grantingPolicies.length &&
    one.grantingPolicies.every((name, i) => name === other.grantingPolicies[i])
  );
}

function authMembers(auth: EncodedAuth | undefined, decision: AuditDecision | undefined): Members {
  const members = new Members();
  if (auth !== undefined) members.splice(auth.before);
  if (decision !== undefined) members.json("policy_results", decisionJson(decision));
  if (auth !== undefined) members.splice(auth.after);
  return members;
}

/** The value of `request`, as one flat string: both records of the request contain it. */
export function requestJson(request: AuditRequest, auth: EncodedAuth | undefined, options: EncodeOptions): string {
  const { salt } = options;
  const { mount, clientToken, clientTokenAccessor } = request;
  const parts = ['{"id":"', request.id, '"'];
  if (auth !== undefined) parts.push(',"client_id":"', auth.clientId, '"');
  if (request.operation !== "") parts.push(',"operation":"', request.operation, '"');
  if (mount !== undefined) parts.push(",", mountJson(mount).request);
  const token =
    auth?.token ??
    tokenMembers(clientToken === undefined ? "" : salt.hash(clientToken), hashedAccessor(clientTokenAccessor, options));
  if (token !== "") parts.push(",", token);
  parts.push(',"namespace":', namespaceJson(request));
  if (request.path !== "") parts.push(',"path":', quote(request.path));
  const data = requestData(request, salt);
  if (data !== "" && data !== "{}") parts.push(',"data":', data);
  if (request.remoteAddress !== "") parts.push(',"remote_address":', quote(request.remoteAddress));
  if (request.remotePort !== 0) parts.push(',"remote_port":', String(request.remotePort));
  if ((request.wrapTtlSeconds ?? 0) !== 0) parts.push(',"wrap_ttl":', String(request.wrapTtlSeconds));
  const headers = mapJson(request.headers, quoteAll);
  if (headers !== "") parts.push(',"headers":', headers);
  if (request.via !== undefined) parts.push(',"via":', quote(request.via));
  if (request.isHeld === true) parts.push(',"held":true');
  if (request.justification !== undefined) parts.push(justificationJson(request.justification));
  if (request.consumer !== undefined) parts.push(',"consumer":', quote(request.consumer));
  parts.push("}");
  return parts.join("");
}

function justificationJson({ approvedBy, reason, isEmergency }: Justification): string {
  const approvers = approvedBy.map(
    ({ entityId, name }) => `{"entity_id":${quote(entityId)},"entity_name":${quote(name)}}`,
  );
  const { inner } = new Members()
    .json("approved_by", approvers.length === 0 ? "" : `[${approvers.join()}]`)
    .text("reason", reason)
    .flag("emergency", isEmergency);
  return inner && `,${inner}`;
}

function tokenMembers(token: string, accessor: string): string {
  return new Members().text("client_token", token).text("client_token_accessor", accessor).flat();
}

/** The value of `response`, or empty. `granted`: its `auth`, from `authJson`. */
export function responseJson(
  response: AuditResponse,
  mount: AuditMount | undefined,
  isList: boolean,
  options: EncodeOptions,
  granted: string = "",
): string {
  const { salt } = options;
  const members = new Members().json("auth", granted);
  if (mount !== undefined) members.splice(mountJson(mount).response);
  if (response.leaseId !== undefined && response.leaseId !== "")
    members.json("secret", `{"lease_id":${quote(response.leaseId)}}`);
  const headers = mapJson(response.headers, (value) => quoteAll([salt.hash(value)]));
  return members
    .json("data", responseData(response, mount, isList, salt))
    .texts("warnings", response.warnings)
    .text("redirect", response.redirect)
    .json("wrap_info", response.wrap === undefined ? "" : wrapJson(response.wrap, options))
    .json("headers", headers)
    .object();
}

/** The member `ended`, with its comma. An accessor is enough to revoke its credential, so it is always an HMAC. */
export function endedJson({ kind, name, of }: Ended, salt: AuditSalt): string {
  const shown = kind === "lease" || kind === "certificate" || kind === "object" ? name : salt.hash(name);
  return `,"ended":${new Members().text("kind", kind).text("name", shown).text("of", of).object()}`;
}

/** Replaces lists by Vault's counts, for devices with `elide_list_responses` and for very long lists. */
export function elidedList(data: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const { keys, key_info: info } = data;
  return {
    ...data,
    ...(Array.isArray(keys) ? { keys: keys.length } : {}),
    ...(typeof info === "object" && info !== null
      ? { key_info: info instanceof Map ? info.size : Object.keys(info).length }
      : {}),
  };
}

function responseData(
  { data, raw }: AuditResponse,
  mount: AuditMount | undefined,
  isList: boolean,
  salt: AuditSalt,
): string {
  if (raw !== undefined) {
    const body = salt.hash(raw.body);
    return `{"http_content_type":${quote(salt.hash(raw.contentType))},"http_raw_body":${quote(body)},"http_status_code":${raw.status}}`;
  }
  if (data === undefined || data === null) return "";
  const value = isList && isLongList(data) ? (elidedList(data) as JsonValue) : data;
  return hashedData(value, isList ? salt.ofNames : salt, mount?.clearResponseKeys);
}

function isLongList(data: JsonValue): data is { readonly [key: string]: JsonValue } {
  if (typeof data !== "object" || data === null || !("keys" in data)) return false;
  const { keys, key_info: info } = data as { readonly keys: JsonValue; readonly key_info?: JsonValue };
  if (!Array.isArray(keys)) return false;
  return keys.length > MAX_LIST_KEYS || (info !== undefined && encodedLength(info) > MAX_LIST_INFO_BYTES);
}

function requestData({ body, fields, query, mount }: AuditRequest, salt: AuditSalt): string {
  const { clearRequestKeys } = mount ?? {};
  if (body !== undefined && body.length > 0) return hashedData(new RawJson(body), salt, clearRequestKeys, fields);
  if (query === undefined || query.size === 0) return "";
  const members = new Map([...query].map(([name, values]) => [name, values.length === 1 ? (values[0] ?? "") : values]));
  // Text from the client, like a body: what looks like a time in it may be something else.
  return hashedData(new RawJson(encodeJson(members)), salt, clearRequestKeys);
}

function decisionJson({ allowed, grantingPolicies, namespaceId = "root" }: AuditDecision): string {
  if (grantingPolicies.length === 0) return `{"allowed":${allowed}}`;
  const granting = grantingPolicies.map(
    (name) => `{"name":${quote(name)},"namespace_id":"${namespaceId}","type":"acl"}`,
  );
  return `{"allowed":${allowed},"granting_policies":[${granting.join(",")}]}`;
}

function hashedAccessor(accessor: string | undefined, { salt, clearAccessors }: EncodeOptions): string {
  if (accessor === undefined || accessor === "") return "";
  return clearAccessors ? accessor : salt.hash(accessor);
}

function mapJson<Value>(map: ReadonlyMap<string, Value> | undefined, encode: (value: Value) => string): string {
  if (map === undefined || map.size === 0) return "";
  return `{${[...map].map(([name, value]) => `${quote(name)}:${encode(value)}`).join(",")}}`;
}

/** The `auth` of a record that counts refusals, without the members whose length the client chooses. */
export function countedAuthJson(auth: AuditAuth, options: EncodeOptions): string {
  const names = { ...auth, metadata: new Map(), policies: [], tokenPolicies: [], identityPolicies: [] };
  return authJson(encodeAuth({ ...names, numUses: 0, remainingUses: 0 }, options), undefined);
}

/** The `request` of such a record. A namespace that was not found counts as the root. */
export function countedRequestJson(request: AuditRequest): string {
  const namespace = namespaceJson(request.namespaceId === undefined ? { ...request, namespace: "" } : request);
  return `{"namespace":${namespace},"remote_address":${quote(request.remoteAddress)}}`;
}

function namespaceJson({ namespace, namespaceId }: AuditRequest): string {
  return namespace === ""
    ? '{"id":"root"}'
    : new Members().text("id", namespaceId).text("path", `${namespace}/`).object();
}

function wrapJson(wrap: AuditWrap, options: EncodeOptions): string {
  return new Members()
    .number("ttl", wrap.ttlSeconds)
    .text("token", options.salt.hash(wrap.token))
    .text("accessor", hashedAccessor(wrap.accessor, options))
    .text("creation_time", formatTimestamp(wrap.creationTimeMs))
    .text("creation_path", wrap.creationPath)
    .text("wrapped_accessor", hashedAccessor(wrap.wrappedAccessor, options))
    .object();
}

interface MountText {
  readonly request: string;
  readonly response: string;
}

const mountTexts = new WeakMap<AuditMount, MountText>();

/** Cached for each mount. Vault has two names for the running version. */
function mountJson(mount: AuditMount): MountText {
  let text = mountTexts.get(mount);
  if (text === undefined) {
    const encode = (version: string): string =>
      new Members()
        .text("mount_point", mount.point)
        .text("mount_type", mount.type)
        .text("mount_accessor", mount.accessor)
        .text(version, mount.runningVersion)
        .text("mount_class", mount.class)
        .flat();
    text = { request: encode("mount_running_version"), response: encode("mount_running_plugin_version") };
    mountTexts.set(mount, text);
  }
  return text;
}

/** Builds an object without empty members. */
class Members {
  inner = "";

  /** `json` is the encoded value. Empty ones are left out. */
  json(name: string, json: string): this {
    if (json !== "" && json !== "{}") this.splice(`"${name}":${json}`);
    return this;
  }

  text(name: string, text: string | undefined): this {
    return text === undefined || text === "" ? this : this.splice(`"${name}":${quote(text)}`);
  }

  texts(name: string, texts: readonly string[] | undefined): this {
    return texts === undefined || texts.length === 0 ? this : this.splice(`"${name}":${quoteAll(texts)}`);
  }

  number(name: string, value: number | undefined): this {
    return value === undefined || value === 0 ? this : this.splice(`"${name}":${value}`);
  }

  flag(name: string, value: boolean | undefined): this {
    return value === true ? this.splice(`"${name}":true`) : this;
  }

  /** For text that many records contain. V8 keeps a concatenation as a tree, and would walk it for each record. */
  flat(): string {
    return Buffer.from(this.inner).toString();
  }

  splice(members: string): this {
    if (members !== "") this.inner += this.inner === "" ? members : `,${members}`;
    return this;
  }

  /** Empty if there are no members. */
  object(): string {
    return this.inner === "" ? "" : `{${this.inner}}`;
  }
}
