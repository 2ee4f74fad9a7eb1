/** Searches of the audit trail that need the newest requests, although the server lists the oldest first. */
import type { Query } from "../../api/paths.ts";
import { read } from "../../api/request.ts";
import type { Rules } from "../../api/rules.ts";

/** A request with its result, as `sys/audit-search` returns it. */
export interface AuditedRequest {
  readonly time: string;
  readonly client: string;
  readonly address: string;
  readonly operation: string;
  readonly path: string;
  readonly result: string;
  readonly error: string;
  readonly request_id: string;
  readonly node: string;
  readonly token?: string;
  readonly parent?: string;
  readonly role?: string;
  readonly person?: string;
  readonly person_id?: string;
  /** In place of the person, for an application: who has made its token. */
  readonly maker?: string;
  readonly name?: string;
  readonly via?: string;
  /** Set if the request was made at an earlier path of the secret, or at a copy. */
  readonly recorded_path?: string;
  readonly version?: number;
  readonly approved_by?: readonly string[];
  readonly reason?: string;
  readonly emergency?: true;
}

export interface Gap {
  readonly node: string;
  readonly kind: string;
  readonly message: string;
}

export interface RelatedPath extends Readonly<Record<"path" | "name" | "time", string>> {
  readonly kind: "moved_from" | "copied_from" | "moved_to" | "copied_to" | "promoted";
}

export interface TrailPage {
  readonly related?: readonly RelatedPath[];
  readonly requests: readonly AuditedRequest[];
  readonly next: string;
  readonly until: string;
  readonly client_kind?: string;
  readonly gaps: readonly Gap[];
}

export function maySearchTrail({ may }: Rules): boolean {
  return may("sys/audit-tail", "read") && may("sys/audit-tail", "sudo");
}

export function searchTrail(query: Query, signal: AbortSignal): Promise<TrailPage> {
  return read<TrailPage>("sys/audit-search", { query, signal });
}
