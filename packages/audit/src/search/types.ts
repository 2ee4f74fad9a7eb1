/** The question and the result of a search. Both are plain JSON, because they travel between threads and nodes. */

/** A request must meet all conditions. Empty ones select everything. Times are ISO texts with milliseconds. */
export interface SearchQuery {
  /** An exact path, a folder with a trailing slash, or a pattern with `*`. It is relative to `tenant`. */
  readonly path: string;
  /** A display name or an entity id. */
  readonly client: string;
  /** Source addresses and networks. */
  readonly addresses: readonly string[];
  readonly operations: readonly string[];
  readonly requestId: string;
  readonly errors: boolean;
  readonly since: string;
  readonly until: string;
  /** The position of the last request of the previous page. */
  readonly after: string;
  readonly limit: number;
  /** Limits the search to a namespace and those below it. It has their ids, because a path can change its owner. */
  readonly tenant?: { readonly path: string; readonly ids: readonly string[] } | undefined;
}

export type RequestResult = "ok" | "wrapped" | "not found" | "denied" | "error" | "unknown";

/** A request, joined with its response. */
export interface FoundRequest {
  /** The time of the response, or of the request if it has none. */
  readonly time: string;
  readonly client: string;
  readonly entity_id: string;
  readonly address: string;
  readonly operation: string;
  readonly path: string;
  /** The path of the request that this read was a part of, such as a copy. */
  readonly via: string;
  /** The version of a KV secret that was read; 0 for other requests. */
  readonly version: number;
  readonly result: RequestResult;
  readonly error: string;
  readonly request_id: string;
  /** Empty in a search of files. */
  readonly node: string;
  readonly stream: string;
  readonly seq: number;
}

/** Records that a search could not see. */
export interface SearchGap {
  /** Empty in a search of files. */
  readonly node: string;
  readonly kind: "unreachable" | "sealed" | "old_release" | "failed" | "expired" | "missing";
  readonly message: string;
}

export interface SearchPage {
  /** The oldest first. */
  readonly requests: readonly FoundRequest[];
  /** True if later requests match too. */
  readonly more: boolean;
  readonly gaps: readonly SearchGap[];
}
