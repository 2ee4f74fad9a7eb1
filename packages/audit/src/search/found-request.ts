/** Describes a request by one of its records. A response's record repeats the request, so it suffices alone. */
import type { RecordSummary } from "../tail/record-filter.ts";
import type { FoundRequest, RequestResult } from "./types.ts";

export interface SearchedRecord extends RecordSummary {
  readonly stream: string;
  readonly count?: number;
  readonly shortened?: true;
  readonly request?: RecordSummary["request"] & {
    readonly id?: string;
    readonly via?: string;
    readonly remote_address?: string;
    readonly mount_type?: string;
  };
  readonly response?: {
    readonly auth?: object;
    readonly wrap_info?: object;
    readonly data?: { readonly data?: unknown; readonly metadata?: { readonly version?: unknown } };
  };
}

const ERROR_LENGTH_MAX = 512;

/** `tenantPath` is left out of the path. */
export function foundRequest(record: SearchedRecord, tenantPath: string): FoundRequest {
  const { time, auth, request, response, stream, seq } = record;
  const error =
    record.type === "refused"
      ? `${record.count} refused requests were only counted`
      : (record.error ?? "").replace(/^1 error occurred:\s*\* /, "").trim();
  const version = request?.mount_type === "kv" ? response?.data?.metadata?.version : undefined;
  return {
    time,
    client: auth?.display_name ?? "",
    entity_id: auth?.entity_id ?? "",
    address: request?.remote_address ?? "",
    operation: request?.operation ?? "",
    path: ((request?.namespace?.path ?? "") + (request?.path ?? "")).slice(tenantPath.length),
    via: request?.via ?? "",
    version: typeof version === "number" ? version : 0,
    result: error === "" ? outcomeOf(record) : error.includes("permission denied") ? "denied" : "error",
    error: error.slice(0, ERROR_LENGTH_MAX),
    request_id: request?.id ?? "",
    node: "",
    stream,
    seq,
  };
}

function outcomeOf({ type, shortened, request, response }: SearchedRecord): RequestResult {
  if (type === "request" || shortened === true) return "unknown";
  if (response?.wrap_info !== undefined) return "wrapped";
  if (request?.mount_type !== "kv" || request.operation !== "read") return "ok";
  // Of the reads within another request, only those of a batch are recorded with their data.
  if (request.via !== undefined && request.via !== "sys/batch-read") return "ok";
  // A job's record has no response data. A deleted version has metadata, and null in place of its data.
  const isAbsent = response?.data === undefined && request.remote_address !== undefined;
  const isDeleted = response?.data?.data === null && typeof response.data.metadata?.version === "number";
  return isAbsent || isDeleted ? "not found" : "ok";
}
