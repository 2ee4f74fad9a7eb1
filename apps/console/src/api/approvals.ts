/** Requests that wait for other people's approval. They live in the namespace of the token, whatever the page's is. */
import type { HeldRequest as AnyHeldRequest } from "@strongroom/workflows/responses";
import type { Emergency } from "@strongroom/workflows/shares";
import type { UseQueryResult } from "@tanstack/react-query";
import { useSession } from "../session/store.ts";
import type { Json } from "./json.ts";
import { type Asked, type Found, firstOf, matcher, type Pages, usePages } from "./pages.ts";
import { encodePath } from "./paths.ts";
import { shownName } from "./people.ts";
import { useRead } from "./queries.ts";
import { read } from "./request.ts";

export type HeldRequest = AnyHeldRequest<Json>;

export interface HeldRequests {
  readonly requests: readonly HeldRequest[];
  /** Empty unless more requests follow. */
  readonly next: string;
  readonly emergencies?: readonly Emergency[];
}

export const REASON_LENGTH = 500;
const POLL_MS = 15_000;
const REQUESTS_A_PAGE = 20;
/** The node lists no more requests in one response. */
const LIMIT_MAX = 200;

/** Lists the requests that the user has made, has to decide or has decided. A token without an entity has none. */
export function useHeldRequests(whose: "own" | "waiting" | "decided"): UseQueryResult<HeldRequests> {
  const enabled = Boolean(useSession()?.entityId);
  const query = whose === "decided" ? { decided: true } : { mine: whose === "own" };
  return useRead("sys/approvals", { query, enabled, everyMs: POLL_MS });
}

/** Pages through the requests that wait for the user's approval, the oldest first. */
export function useWaitingPages(): Pages<Found<HeldRequest>> {
  return usePages(["waiting"], findWaiting, { size: REQUESTS_A_PAGE, everyMs: POLL_MS });
}

/** The node cannot search requests, so a search reads on until its page is full. */
async function findWaiting({ text, limit }: Asked, signal: AbortSignal): Promise<Found<HeldRequest>> {
  const matches = matcher(text);
  const found: HeldRequest[] = [];
  let after = "";
  do {
    const query = { after, limit: text === "" ? Math.min(limit + 1 - found.length, LIMIT_MAX) : LIMIT_MAX };
    const { requests, next } = await read<HeldRequests>("sys/approvals", { query, signal });
    found.push(...requests.filter((each) => matches([subjectOf(each), requesterOf(each), each.reason].join(" "))));
    after = next;
  } while (after !== "" && found.length <= limit);
  return { ...firstOf(found, limit), total: after === "" ? found.length : undefined };
}

export function isOpen({ state }: HeldRequest): boolean {
  return state === "pending" || state === "approved";
}

/** Returns the requests that others have applied or ended, which their author may not have seen. The newest result comes first. */
export function resultsOf(requests: readonly HeldRequest[]): readonly HeldRequest[] {
  const endMs = ({ ended }: HeldRequest): number => Date.parse(ended?.time ?? "");
  return requests
    .filter(({ apply_on_approval: applies, state, ended }) =>
      state === "done" ? applies : state === "refused" || ended?.entity_id === "",
    )
    .toSorted((a, b) => endMs(b) - endMs(a));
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
