/** Requests that wait for other people's approval. They live in the namespace of the token, whatever the page's is. */
import type { UseQueryResult } from "@tanstack/react-query";
import { useSession } from "../session/store.ts";
import type { Json, JsonObject } from "./json.ts";
import { encodePath } from "./paths.ts";
import { shownName } from "./people.ts";
import { useRead } from "./queries.ts";

export interface Decision {
  readonly entity_id: string;
  readonly entity_name: string;
  readonly alias_names?: readonly string[];
  readonly time: string;
}

export interface ChangeEntry {
  readonly name: string;
  readonly kind: "added" | "changed" | "removed" | "written";
  readonly before?: Json;
  readonly after?: Json;
}

/** What a held write would do to its object now. */
export interface Change {
  readonly id: string;
  readonly outdated: boolean;
  readonly exists: boolean | null;
  /** Null if the write is not compared with an object. */
  readonly entries: readonly ChangeEntry[] | null;
  readonly has_values: boolean;
  readonly policy?: { readonly before: string; readonly after: string };
}

export interface HeldRequest {
  readonly id: string;
  readonly state: "pending" | "approved" | "done" | "refused" | "withdrawn";
  readonly request_path?: string;
  readonly request_operation?: string;
  readonly request_data: JsonObject | null;
  /** `keys` are those that a write gives, unless it has other parameters too. */
  readonly secret?: { readonly name: string; readonly title: string; readonly keys: readonly string[] | null };
  /** Stands for that of `change`, where there is none. */
  readonly outdated?: boolean;
  readonly obstacle?: string;
  /** Lists do not have it. */
  readonly change?: Change | null;
  /** The group, if the request is for a membership. */
  readonly group?: { readonly name: string };
  readonly request_entity: {
    readonly id: string;
    readonly name: string;
    readonly alias_names: readonly string[];
    readonly created_by?: readonly string[];
  };
  readonly reason: string;
  readonly creation_time: string;
  readonly expire_time: string;
  readonly needs: string;
  readonly waits_for?: string;
  readonly authorizations: readonly Decision[];
  readonly ended: (Decision & { readonly reason: string }) | null;
}

export interface HeldRequests {
  readonly requests: readonly HeldRequest[];
  /** Empty unless more requests follow. */
  readonly next: string;
}

export const REASON_LENGTH = 500;
const POLL_MS = 15_000;

/** Lists the user's own requests, or those that wait for the user's approval. A token without an entity has neither. */
export function useHeldRequests(whose: "own" | "waiting"): UseQueryResult<HeldRequests> {
  const enabled = Boolean(useSession()?.entityId);
  return useRead("sys/approvals", { query: { mine: whose === "own" }, enabled, everyMs: POLL_MS });
}

export function isOpen({ state }: HeldRequest): boolean {
  return state === "pending" || state === "approved";
}

export function requestHref(id: string): string {
  return `/approvals/${encodePath(id)}`;
}

/** Says what a request does, such as "Read secret/prod/db". */
export function subjectOf({
  group,
  secret,
  request_operation: operation = "",
  request_path: path,
}: HeldRequest): string {
  if (secret) return secret.title;
  return group ? `Join ${group.name}` : `${operation.charAt(0).toUpperCase()}${operation.slice(1)} ${path}`;
}

export function requesterOf({ request_entity: { name, alias_names: logins, created_by } }: HeldRequest): string {
  const requester = shownName(name, logins[0]) || "a deleted or disabled person";
  return created_by ? `${requester} (with a token from ${created_by.join(", ")})` : requester;
}
