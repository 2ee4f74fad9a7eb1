/**
 * The refusal of a request or of a setting, with their HTTP status. `fromState` marks a refusal that depends on stored
 * state, such as a check-and-set mismatch: it may be returned only from a snapshot that is proven fresh. One that
 * follows from the request alone needs no proof.
 */
import { StrongroomError } from "./errors.ts";

/** Codes are stable. `@strongroom/api` maps them to HTTP and gRPC. */
export type LogicalErrorCode = keyof typeof LOGICAL_ERROR_STATUS;

export const LOGICAL_ERROR_STATUS = {
  invalid_request: 400,
  invalid_path: 400,
  invalid_field: 400,
  malformed_json: 400,
  duplicate_json_key: 400,
  json_too_complex: 400,
  check_and_set_mismatch: 400,
  check_and_set_required: 400,
  unsupported_backend: 400,
  unsupported_path: 404,
  unsupported_operation: 405,
  body_too_large: 413,
  value_too_large: 413,
  unsupported_media_type: 415,
  /** The client must send a valid Kerberos ticket by HTTP Negotiate. */
  negotiation_required: 401,
  permission_denied: 403,
  overloaded: 429,
  /** An invalid request for which Vault's clients expect the status 500. */
  legacy_refusal: 500,
  /** A system that the engine depends on, such as a database, refused or did not answer. */
  external_error: 500,
} as const;

export interface LogicalErrorOptions {
  readonly fromState?: boolean;
  readonly cause?: unknown;
  /** A text that Vault's clients compare exactly. Over HTTP it is an element of `errors`, before the message. */
  readonly exactText?: string;
  /** Tells this error from others with its code, for a client that reacts to it. */
  readonly subcode?: string;
  /** Another system is busy. The client gets the status 503, and may repeat the request after this time. */
  readonly retryAfterMs?: number;
  /** The message without the words of another system. A login gets only this, and the node logs the rest. */
  readonly summary?: string;
  /** Replaces the status of the code, for an error of a plugin. */
  readonly httpStatus?: number;
}

export class LogicalError extends StrongroomError {
  readonly code: LogicalErrorCode;
  readonly status: number;
  readonly fromState: boolean;
  declare readonly exactText?: string;
  declare readonly subcode?: string;
  declare readonly retryAfterMs?: number;
  declare readonly summary?: string;
  declare readonly httpStatus?: number;

  constructor(code: LogicalErrorCode, message: string, options: LogicalErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.code = code;
    this.status = LOGICAL_ERROR_STATUS[code];
    this.fromState = options.fromState ?? false;
    if (options.exactText !== undefined) this.exactText = options.exactText;
    if (options.subcode !== undefined) this.subcode = options.subcode;
    if (options.retryAfterMs !== undefined) this.retryAfterMs = options.retryAfterMs;
    if (options.httpStatus !== undefined) this.httpStatus = options.httpStatus;
    if (options.summary !== undefined) this.summary = options.summary;
  }
}
