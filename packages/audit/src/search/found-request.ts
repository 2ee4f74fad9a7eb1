/** Describes a request by one of its records. A response's record repeats the request, so it suffices alone. */
import { tokenIdOf } from "../record/token-id.ts";
import type { RecordSummary } from "../tail/record-filter.ts";
import { type Principal, roleNameOf } from "./client-names.ts";
import type { FoundRequest, RequestResult } from "./types.ts";

interface RecordedAuth {
  readonly client_token?: string;
  readonly accessor?: string;
  readonly display_name?: string;
  readonly entity_id?: string;
  readonly token_type?: string;
  readonly metadata?: Readonly<Record<string, string>>;
  readonly lineage?: {
    readonly token?: string;
    readonly role?: string;
    readonly creators?: readonly string[];
    readonly creator_roles?: readonly string[];
    readonly login?: string;
    readonly entity_id?: string;
    readonly creator_entity_ids?: readonly string[];
  };
}

export interface SearchedRecord extends RecordSummary {
  readonly stream: string;
  readonly auth?: RecordedAuth;
  /** Missing for a step of a job, and for a read within another request. Any stored record may lack it. */
  readonly status?: string;
  readonly kv_version?: number;
  readonly log_time_ahead_ms?: number;
  readonly count?: number;
  readonly errors?: Readonly<Record<string, number>>;
  readonly refused?: number;
  readonly shortened?: true;
  readonly request?: RecordSummary["request"] & {
    readonly id?: string;
    readonly via?: string;
    readonly consumer?: string;
    readonly approved_by?: readonly { readonly entity_name: string }[];
    readonly reason?: string;
    readonly emergency?: true;
    readonly remote_address?: string;
    readonly mount_point?: string;
    readonly mount_type?: string;
    readonly mount_accessor?: string;
    readonly client_token?: string;
  };
  readonly response?: {
    readonly auth?: RecordedAuth;
    readonly wrap_info?: object;
    readonly data?: {
      readonly data?: unknown;
      readonly version?: unknown;
      readonly metadata?: { readonly version?: unknown; readonly created_time?: unknown };
    };
  };
}

const ERROR_LENGTH_MAX = 512;
const WRITES = ["create", "update", "patch", "delete", "recover"];
const SENDING = ["create", "update", "patch"];
const CLEAR_TIME = /^\d{4}-\d\d-\d\dT/;

/** True unless a read has surely returned nothing. A link or a webhook may have delivered a value although its step failed. */
export function mayHaveValue({ error, result, address, client }: FoundRequest): boolean {
  if (error === "") return result !== "not found";
  return result === "error" && address === "" && (client === "webhook" || client.startsWith("link-"));
}

/**
 * Returns the version that a client has sent to a KV engine, or 0 if the record names none. Returns undefined for any other
 * record, such as that of a held write, or of a rotation, whose value the server has chosen.
 */
export function writtenVersionOf({ request, response, error }: SearchedRecord): number | undefined {
  const { mount_type: type, operation = "", remote_address: address } = request ?? {};
  if (type !== "kv" || !SENDING.includes(operation) || address === undefined || error) return undefined;
  if (typeof response?.data?.version === "number") return response.data.version;
  return response?.wrap_info === undefined ? 0 : undefined;
}

/** `tenantPath` is left out of paths. */
export function foundRequest(record: SearchedRecord, tenantPath: string): FoundRequest {
  const { auth = {}, request, response, stream, seq } = record;
  const { lineage, display_name: client = "", entity_id = "" } = auth;
  const error =
    record.type === "refused"
      ? `${record.count} refused requests were only counted`
      : (record.error ?? "").replace(/^1 error occurred:\s*\* /, "").trim();
  const created = request?.path?.startsWith("auth/token/create") ? tokenOf(response?.auth ?? {}) : "";
  const role = lineage?.role ?? lineage?.creator_roles?.[0];
  return {
    ...timesOf(record),
    client,
    entity_id,
    token: tokenOf(auth),
    parent: lineage?.creators?.[0] ?? "",
    role:
      role === undefined ? roleNameIn(auth) : role.startsWith(tenantPath) ? role.slice(tenantPath.length) : `/${role}`,
    person: lineage?.login ?? client,
    person_id: entity_id || (lineage?.entity_id ?? ""),
    created,
    ...(auth.token_type === "batch" && { batch: true }),
    ...(created !== "" && response?.auth?.token_type === "batch" && { created_batch: true }),
    address: request?.remote_address ?? "",
    operation: request?.operation ?? "",
    path: ((request?.namespace?.path ?? "") + (request?.path ?? "")).slice(tenantPath.length),
    ...mountOfWrite(record, tenantPath),
    via: request?.via ?? "",
    ...consumerOf(record),
    ...justificationOf(record),
    version: record.status === undefined ? earlierVersionOf(record) : (record.kv_version ?? 0),
    result: error === "" ? outcomeOf(record) : isDenied(record, error) ? "denied" : "error",
    error: error.slice(0, ERROR_LENGTH_MAX),
    request_id: request?.id ?? "",
    node: "",
    stream,
    seq,
  };
}

/** The HMAC of the presented token is among its names, so a token is also found after its revocation. */
export function principalOf({ auth = {}, request }: SearchedRecord): Principal {
  const { lineage = {}, accessor = "", client_token = request?.client_token ?? "" } = auth;
  const given = (...names: (string | undefined)[]): string[] => names.filter((name): name is string => Boolean(name));
  return {
    tokens: given(tokenOf(auth), accessor, tokenIdOf(client_token), ...(lineage.creators ?? [])),
    entityIds: given(auth.entity_id, lineage.entity_id, ...(lineage.creator_entity_ids ?? [])),
    roles: given(lineage.role, ...(lineage.creator_roles ?? [])),
    displayNames: given(auth.display_name, lineage.login),
    roleName: roleNameIn(auth),
    namespaceId: request?.namespace?.id ?? "",
  };
}

function timesOf({ time, log_time_ahead_ms }: SearchedRecord): Pick<FoundRequest, "time" | "log_time_ahead_ms"> {
  return log_time_ahead_ms === undefined ? { time } : { time, log_time_ahead_ms };
}

function mountOfWrite(
  { request }: SearchedRecord,
  tenantPath: string,
): Pick<FoundRequest, "mount_path" | "mount_type"> | undefined {
  const { operation = "", mount_point: point, mount_type: type, namespace } = request ?? {};
  if (point === undefined || type === undefined || !WRITES.includes(operation)) return undefined;
  return { mount_path: ((namespace?.path ?? "") + point).slice(tenantPath.length), mount_type: type };
}

function consumerOf({ request }: SearchedRecord): Pick<FoundRequest, "consumer"> | undefined {
  return request?.consumer === undefined ? undefined : { consumer: request.consumer };
}

function justificationOf({ request }: SearchedRecord): Pick<FoundRequest, "approved_by" | "reason" | "emergency"> {
  const { approved_by: approvers, reason, emergency } = request ?? {};
  return {
    ...(approvers && { approved_by: approvers.map(({ entity_name }) => entity_name) }),
    ...(reason && { reason }),
    ...(emergency && { emergency }),
  };
}

function tokenOf({ lineage, accessor, client_token = "" }: RecordedAuth): string {
  return lineage?.token ?? tokenIdOf(accessor ?? client_token) ?? accessor ?? "";
}

function roleNameIn({ lineage, display_name = "", metadata }: RecordedAuth): string {
  return lineage === undefined ? roleNameOf(display_name, metadata) : "";
}

/** An error's text can quote the client, but never at its start. */
function isDenied({ status, count, errors }: SearchedRecord, error: string): boolean {
  if (count !== undefined) return errors?.["permission_denied"] === count;
  return status === undefined ? error.startsWith("permission denied") : status === "permission_denied";
}

function outcomeOf(record: SearchedRecord): RequestResult {
  const { type, shortened, status, response } = record;
  if (type === "request" || shortened === true) return "unknown";
  if (response?.wrap_info !== undefined) return "wrapped";
  return (status === undefined ? wasAbsent(record) : status === "not_found") ? "not found" : "ok";
}

/** Judges a record without a status. */
function wasAbsent(record: SearchedRecord): boolean {
  const { request, response } = record;
  if (request?.mount_type !== "kv" || request.operation !== "read") return false;
  // Of the reads within another request, only those of a batch are recorded with their data.
  if (request.via !== undefined && request.via !== "sys/batch-read") return false;
  // A job's record has no response data. A deleted version has metadata, and null in place of its data.
  if (response?.data === undefined) return request.remote_address !== undefined;
  return response.data.data === null && earlierVersionOf(record) > 0;
}

/** Only the server's own metadata has a time in clear: the texts of a client are recorded as HMACs. */
function earlierVersionOf({ request, response }: SearchedRecord): number {
  const { version, created_time: created } = response?.data?.metadata ?? {};
  const isOwn = request?.mount_type === "kv" && typeof created === "string" && CLEAR_TIME.test(created);
  return isOwn && typeof version === "number" ? version : 0;
}
