/** The question and the result of a search. Both are plain JSON, because they travel between threads and nodes. */
import type { ClientNames } from "./client-names.ts";

/** A request must meet all conditions. Empty ones select everything. Times are ISO texts with milliseconds. */
export interface SearchQuery {
  /** An exact path, a folder with a trailing slash, or a pattern with `*`. It is relative to `tenant`. */
  readonly path: string;
  /** Further paths that count like `path`. */
  readonly alsoAt?: readonly string[] | undefined;
  /** Further paths or patterns, of which only the reads are selected. */
  readonly alsoRead?: readonly string[] | undefined;
  /** The paths that the selected secrets have had, and those of their copies. */
  readonly otherNames?: readonly OtherNames[] | undefined;
  /** A name of the client as records have it. */
  readonly client: string;
  /** Replaces `client` with all of its names. */
  readonly names?: ClientNames | undefined;
  /**
   * `untraced`: only the creations of tokens without a lineage. `reads`: only the last read of each path and version that
   * may have returned a value. `readers`: only the last such read of each path by each token, address and consumer.
   */
  readonly only?: "untraced" | "reads" | "readers" | undefined;
  /** A write of the values of a KV secret counts as a read of the version that it has made. */
  readonly withWrites?: boolean | undefined;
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
  readonly tenant?:
    | {
        readonly path: string;
        readonly ids: readonly string[];
        /** The id of the namespace directly below the root that is or contains it. */
        readonly outermostId?: string;
      }
    | undefined;
}

/** A request for a start and a name counts, during the period, as one for the present start and name. */
export interface OtherNames {
  /** Pairs of a recorded start and a present one, such as `old/data/` and `secret/data/`. */
  readonly starts: readonly (readonly [string, string])[];
  /** The names are those of other secrets, related by a copy. Only their reads count. */
  readonly isCopy: boolean;
  /** A name that is empty or ends in a slash stands for all below it. */
  readonly periods: readonly {
    readonly name: string;
    readonly presentName: string;
    readonly sinceMs?: number;
    readonly untilMs?: number;
  }[];
}

export type RequestResult = "ok" | "wrapped" | "not found" | "denied" | "error" | "unknown";

/** A request, joined with its response. */
export interface FoundRequest {
  /** The time of the response, or of the request if it has none. */
  readonly time: string;
  /** Set if the log time was ahead of `time`. See `logTimeOf`. */
  readonly log_time_ahead_ms?: number;
  readonly client: string;
  readonly entity_id: string;
  /** The token's id, or its accessor if the record has nothing else. */
  readonly token: string;
  /** The token that created it. */
  readonly parent: string;
  /** The role of the token, or of its nearest creator that has one. Only its name if the token has no lineage. */
  readonly role: string;
  /** The name and the entity of the login that the token descends from. */
  readonly person: string;
  readonly person_id: string;
  /** In place of these two for an application: the login that has made its token. Only `underOwnName` sets them. */
  readonly maker?: string;
  readonly maker_id?: string;
  /** The token that the request created at `auth/token/create` and its variants. */
  readonly created: string;
  /** Set if `token` is a batch token, and if `created` is one. */
  readonly batch?: true;
  readonly created_batch?: true;
  readonly address: string;
  readonly operation: string;
  readonly path: string;
  /** The path of the record, if the query has selected it only by `otherNames`. `path` is then the present one. */
  readonly recorded_path?: string;
  /** Set if `otherNames` has the request: the selected secrets that it counts for, the most likely first. */
  readonly present_paths?: readonly string[];
  /** The name of the secret at `path`, if that differs. Only the endpoint knows it. */
  readonly name?: string;
  /** For `only: "reads"`: the accessor of the recorded mount, or empty. A read of another mount has none. */
  readonly mount?: string;
  /** Set for a write: the mount that has served it, which may be gone by now, and its type. */
  readonly mount_path?: string;
  readonly mount_type?: string;
  /** The path of the request that this read was a part of, such as a copy. */
  readonly via: string;
  /** The names of the approvers, for the run of an approved request. */
  readonly approved_by?: readonly string[];
  readonly reason?: string;
  /** Set if the request has passed a protection without approval. */
  readonly emergency?: true;
  /** The name that a consumer has sent with a read. */
  readonly consumer?: string;
  /** The version of a KV secret that was read, or with `withWrites` written; 0 for other requests. */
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
  readonly kind: "unreachable" | "departed" | "sealed" | "failed" | "expired" | "missing" | "counted" | "untraced";
  readonly message: string;
}

export interface SearchPage {
  /** The oldest first. */
  readonly requests: readonly FoundRequest[];
  /** True if later requests match too. */
  readonly more: boolean;
  readonly gaps: readonly SearchGap[];
  /** Set if the member's directory has lost records: only the archive has some of those before this time. */
  readonly setBackMs?: number;
  /** A member of release 0.7.0 that asks takes a page without these three marks for incomplete, and drops its tokens. */
  readonly namesTokens?: true;
  readonly hasAlsoRead?: true;
  readonly hasAlsoAt?: true;
}
