/** The response of a handler. The listeners wrap it in Vault's envelope. */

import type { JsonValue, RawJson } from "@strongroom/json";
import type { LogicalError } from "@strongroom/runtime";
import type { EffectContext } from "./effect.ts";
import type { LeaseGrant, TokenGrant } from "./grant.ts";

export type LogicalResponse =
  | AuthResponse
  | DataResponse
  | EffectResponse
  | EmptyResponse
  | ListResponse
  | NeedResponse
  | NotFoundResponse
  | RawResponse
  | RefusalResponse
  | StreamResponse;

interface Warned {
  readonly warnings?: readonly string[];
}

export interface DataResponse extends Warned {
  readonly kind: "data";
  /** 200 by default. A 404 with data is the response for a deleted version: the whole envelope with that status. */
  readonly status?: number;
  /** Members, or one stored object that is passed on unchanged. */
  readonly data: { readonly [key: string]: JsonValue } | RawJson;
  /** Creates a lease, in the same command, that ends what is returned. */
  readonly lease?: LeaseGrant;
  /** The lifetime if there is no lease, shown as `lease_duration`. */
  readonly ttlSeconds?: number;
  /** Identifies the credential in `data` on the outside of a wrapped response, such as a secret id's accessor. */
  readonly wrappedAccessor?: string;
  /** Headers by name. The client receives those that the mount is tuned to allow. */
  readonly headers?: ReadonlyMap<string, string>;
}

/** A successful login. The core creates the token and its lease in the same command. */
export interface AuthResponse extends Warned {
  readonly kind: "auth";
  readonly grant: TokenGrant;
}

/** Status 204, or 200 and an envelope without data if there are warnings. */
interface EmptyResponse extends Warned {
  readonly kind: "empty";
  /** The status with warnings: 200 by default, or for example 202 for work that has only begun. */
  readonly status?: number;
}

/** A change to another system, which is made once, after the handler's transaction has been committed. */
export interface EffectResponse extends Warned {
  readonly kind: "effect";
  /**
   * Undoes the effect. The core commits it before `run` starts and gives it to the client after `run` has returned. If
   * `run` throws or the node dies in between, the leader calls the engine's `revoke` with it.
   */
  readonly lease?: LeaseGrant;
  /**
   * Must not change anything after `context.signal` is aborted. Throws `NoEffectError` if the effect failed without
   * leaving anything to undo.
   */
  run(context: EffectContext): Promise<EffectResult>;
}

/** The lease is the one of the `EffectResponse`. */
export type EffectResult = Omit<DataResponse, "lease"> | EmptyResponse | RawResponse;

/** Never empty: an empty list is `not-found`. */
export interface ListResponse extends Warned {
  readonly kind: "list";
  readonly keys: readonly string[];
}

/** The handler cannot answer yet. Its writes are discarded, and it runs again once the core has met its need. */
export interface NeedResponse extends Warned {
  readonly kind: "need";
}

/**
 * The operation's `prepare` has not run, or has seen another state than the handler. The operation is prepared and run
 * again, until the request's deadline.
 */
export const NEEDS_PREPARE: NeedResponse = { kind: "need" };

/** Status 404 with `{"errors":[]}`, or an envelope without data if there are warnings. */
interface NotFoundResponse extends Warned {
  readonly kind: "not-found";
}

/** A message of another protocol, such as OCSP, without an envelope. The handler's writes are committed at any status. */
export interface RawResponse extends Warned {
  readonly kind: "raw";
  /** 200 by default. */
  readonly status?: number;
  /** application/octet-stream by default. */
  readonly contentType?: string;
  readonly body: Uint8Array;
  /** Headers of that protocol. The client receives them without any tuning of the mount. */
  readonly headers?: ReadonlyMap<string, string>;
}

/** A refusal whose writes are committed first, such as the count of wrong passwords. */
interface RefusalResponse extends Warned {
  readonly kind: "refusal";
  readonly error: LogicalError;
}

/** Bytes without an envelope. The listener reads them once, or ends them by `return`. */
interface StreamResponse extends Warned {
  readonly kind: "stream";
  readonly contentType: string;
  readonly body: AsyncIterable<Uint8Array>;
}

/** Appends `more` to the warnings of `response`. */
export function withWarnings(response: LogicalResponse, more: readonly string[]): LogicalResponse {
  if (more.length === 0 || response.kind === "need") return response;
  return { ...response, warnings: [...(response.warnings ?? []), ...more] };
}

/** The response of every LIST: 404 if there is nothing. */
export function listResponse(keys: readonly string[]): LogicalResponse {
  return keys.length === 0 ? { kind: "not-found" } : { kind: "list", keys };
}
