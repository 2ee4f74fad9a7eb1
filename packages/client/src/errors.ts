/**
 * The errors of a call. Each has a stable `code`, which comes from the server if it responded. The classes group codes
 * by the reaction that they need.
 */
import { StrongroomError } from "@strongroom/runtime";
import type { CallErrorCode } from "./error-codes.ts";
import { RECOVERIES, type Recovery } from "./gen/declared.ts";

/** Thrown if the options of the client or of a call are invalid. */
export class ClientOptionsError extends StrongroomError {
  /** The stable name of the error's cause. */
  readonly code = "client_options";
  /** The same options would fail again. */
  readonly retryable = false;
}

/** The facts from which a `CallError` is constructed. */
export interface CallFailure {
  /** What the request does, such as `read`. */
  readonly operation?: string | undefined;
  /** The request's path in the HTTP API. */
  readonly path?: string | undefined;
  /** The stable name of the error's cause. */
  readonly code: string;
  /** Tells apart errors with one code, such as `invalid_token` for `permission_denied`. */
  readonly subcode?: string | undefined;
  /** The time that the server asks the client to wait. */
  readonly retryAfterMs?: number | undefined;
  /** Marks a code as temporary that is not so by itself. */
  readonly isTemporary?: boolean;
  /** The address of the last response. */
  readonly address: string;
  /** gRPC's status code. */
  readonly grpcStatus: number;
  /** The request id in the server's audit trail, if a server responded. */
  readonly recordedAs?: string | undefined;
  /** The idempotency key of a write whose outcome is unknown. */
  readonly requestId?: string | undefined;
  /** The error of the transport. */
  readonly cause?: unknown;
}

/** After the other recoveries, a write may have taken effect. */
const SAFE: ReadonlySet<Recovery | undefined> = new Set<Recovery>(["now", "elsewhere", "later"]);

/** Thrown for a failed call. Errors without a more specific class are refusals whose reason is in `code`. */
export class CallError extends StrongroomError {
  /** What the failed request does: `read`, `list`, `watch`, `write`, `patch` or `delete`. */
  readonly operation: string | undefined;
  /** Its path as in a policy, such as `secret/data/app`. That of a login if the call needed one, which has failed. */
  readonly path: string | undefined;
  /** The message without the operation and the path. */
  readonly reason: string;
  /** The stable name of the error's cause. */
  readonly code: CallErrorCode;
  /** Tells apart errors with one code, such as `invalid_token` for `permission_denied`. */
  readonly subcode: string | undefined;
  /** The time that the server asks the client to wait. */
  readonly retryAfterMs: number | undefined;
  /** The node of the last attempt. */
  readonly address: string;
  /** The number of gRPC's status. */
  readonly grpcStatus: number;
  /** The request's id in the server's audit trail, if a server responded. */
  readonly recordedAs: string | undefined;
  /** The idempotency key of a write whose outcome is unknown. */
  readonly requestId: string | undefined;
  /** True if the same call may succeed later, and repeating it cannot apply a write twice. */
  readonly retryable: boolean;

  constructor(reason: string, failure: CallFailure) {
    const { operation, path, cause } = failure;
    super(path === undefined ? reason : `${operation} ${path}: ${reason}`.replaceAll(/\s+/g, " ").trim(), { cause });
    this.operation = operation;
    this.path = path;
    this.reason = reason;
    this.code = failure.code as CallErrorCode;
    this.subcode = failure.subcode;
    this.retryAfterMs = failure.retryAfterMs;
    this.address = failure.address;
    this.grpcStatus = failure.grpcStatus;
    this.recordedAs = failure.recordedAs;
    this.requestId = failure.requestId;
    this.retryable = failure.isTemporary === true || SAFE.has(RECOVERIES.get(failure.code));
  }
}

/** Thrown without a token, for an unknown token, and if the token's policies do not allow the call. */
export class PermissionDeniedError extends CallError {}

/**
 * Thrown if a write's `cas` is not the current version, or if the secret requires one. Read the secret again and
 * decide.
 */
export class CheckAndSetError extends CallError {}

/** Thrown if the node is sealed; with several addresses, if all nodes are. */
export class SealedError extends CallError {}

/** Thrown if no node answered a read, or none had a leader, until the deadline. */
export class UnavailableError extends CallError {}

/**
 * Thrown if no node accepted the write until the deadline, or if it was dropped before it was ordered. Nothing was
 * changed, and nothing will be.
 */
export class NotCommittedError extends CallError {}

/**
 * Thrown if the write may have taken effect, or may do so later; in either case completely. Read the secret, or repeat
 * the write with this error's `requestId`.
 */
export class OutcomeUnknownError extends CallError {}

/** Thrown if the caller's signal ended the call. A write may have taken effect. */
export class AbortedError extends CallError {}

/** Thrown if the server accepted a request, but its response is not what the caller needs. */
export class ResponseError extends StrongroomError {
  /** The stable name of the error's cause. */
  readonly code = "unexpected_response";
  /** The same call would get the same response. */
  readonly retryable = false;
}

/** Passed to `onError` if the client cannot use other members, and so depends on fewer nodes than it could. No call throws it. */
export class DiscoveryError extends StrongroomError {
  /** The stable name of the error's cause. */
  readonly code = "discovery";
  /** The cause lasts until an address or a certificate is changed. */
  readonly retryable = false;
}

/**
 * Thrown if folders cannot be loaded as settings, as when two secrets set one name. Passed to `onError` if that happens
 * later, or if a name is gone and keeps its last value. The message never has a value.
 */
export class SettingsError extends StrongroomError {
  /** The stable name of the error's cause. */
  readonly code = "folder_settings";
  /** The cause lasts until a secret is changed. */
  readonly retryable = false;
}
