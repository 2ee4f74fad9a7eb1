/** Requests that wait for other people's approval. They live in the namespace of the token, whatever the page's is. */
import type { HeldRequest as AnyHeldRequest } from "@strongroom/sharing/responses";
import type { UseQueryResult } from "@tanstack/react-query";
import { useSession } from "../session/store.ts";
import type { Json } from "./json.ts";
import { encodePath } from "./paths.ts";
import { shownName } from "./people.ts";
import { useRead } from "./queries.ts";

export type HeldRequest = AnyHeldRequest<Json>;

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

/** True if the last approval has applied the request or failed to, which its author may not have seen. */
export function endedByApproval({ apply_on_approval: applies, state, ended }: HeldRequest): boolean {
  return applies === true && (state === "done" || state === "refused" || ended?.entity_id === "");
}

export function requestHref(id: string): string {
  return `/approvals/${encodePath(id)}`;
}

/** Says what a request does, such as "Read secret/prod/db". */
export function subjectOf({
  group,
  effect,
  secret,
  request_operation: operation = "",
  request_path: path,
}: HeldRequest): string {
  const title = effect?.title ?? secret?.title;
  if (title !== undefined) return title;
  return group ? `Join ${group.name}` : `${operation.charAt(0).toUpperCase()}${operation.slice(1)} ${path}`;
}

export function requesterOf({ request_entity: { name, alias_names: logins, created_by } }: HeldRequest): string {
  const requester = shownName(name, logins[0]) || "a deleted or disabled person";
  return created_by ? `${requester} (with a token from ${created_by.join(", ")})` : requester;
}
