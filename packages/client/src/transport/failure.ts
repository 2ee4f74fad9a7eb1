/** Classifies the failure of one attempt, and what it means for the next. */
import type { ServiceError } from "@grpc/grpc-js";
import {
  CallError,
  type CallFailure,
  CheckAndSetError,
  NotCommittedError,
  OutcomeUnknownError,
  PermissionDeniedError,
  SealedError,
  UnavailableError,
} from "../errors.ts";
import { RECOVERIES, type Recovery } from "../gen/declared.ts";
import { status } from "./grpc-status.ts";

/** The trailing metadata with an error's stable code. */
export const CODE_METADATA = "strongroom-code";
export const SUBCODE_METADATA = "strongroom-subcode";
/** The trailing metadata with the request's id in the audit trail. */
export const REQUEST_ID_METADATA = "strongroom-request-id";

/**
 * The error of an attempt without a response. `sent`: the call had a connection to the node, so the node may have
 * received it.
 */
export type TryError = ServiceError & { readonly sent: boolean };

/** A failed attempt. */
export interface Failure {
  readonly error: CallError;
  /**
   * `final`: every node would respond the same. `sealed`: this node needs a person, but another may answer. `clean`: nothing was changed.
   * `uncertain`: the write may have taken effect, or may do so later.
   */
  readonly kind: "final" | "sealed" | "clean" | "uncertain";
}

const KINDS: Readonly<Record<Recovery, Failure["kind"]>> = {
  now: "clean",
  elsewhere: "sealed",
  uncertain: "uncertain",
  later: "final",
  outside: "final",
};

/** The statuses with which a server finds fault with a request or its credential. */
export const REJECTING: ReadonlySet<number> = new Set([
  status.INVALID_ARGUMENT,
  status.NOT_FOUND,
  status.PERMISSION_DENIED,
  status.UNAUTHENTICATED,
]);

/** The codes that have a more specific class than `CallError`. */
const CLASSES = new Map<string, typeof CallError>([
  ["permission_denied", PermissionDeniedError],
  ["missing_token", PermissionDeniedError],
  ["check_and_set_mismatch", CheckAndSetError],
  ["check_and_set_required", CheckAndSetError],
  ["sealed", SealedError],
  ["not_committed", NotCommittedError],
  ["outcome_unknown", OutcomeUnknownError],
  ["unavailable", UnavailableError],
  ["leadership_lost", UnavailableError],
  ["closing", UnavailableError],
]);

export function readFailure(thrown: Error, address: string): Failure {
  if (!isTryError(thrown)) {
    const error = new CallError(`the call could not be sent: ${thrown.message}`, {
      code: "internal",
      address,
      grpcStatus: status.INTERNAL,
      cause: thrown,
    });
    return { error, kind: "final" };
  }
  const remoteCode = thrown.metadata.get(CODE_METADATA)[0];
  if (typeof remoteCode !== "string") return unspoken(thrown, address);
  const recordedAs = thrown.metadata.get(REQUEST_ID_METADATA)[0]?.toString();
  const subcode = thrown.metadata.get(SUBCODE_METADATA)[0]?.toString();
  const failure = { code: remoteCode, subcode, address, grpcStatus: thrown.code, recordedAs, cause: thrown };
  return refusal(thrown.details, failure);
}

/** The failure that a server reported with its code. */
export function refusal(message: string, failure: CallFailure): Failure {
  const ErrorClass = CLASSES.get(failure.code) ?? CallError;
  const recovery = RECOVERIES.get(failure.code);
  // Vault tells an invalid token from a missing right only by this text.
  const isBare = ErrorClass === PermissionDeniedError && message === "permission denied";
  const subcode = failure.subcode ?? (isBare ? "invalid_token" : undefined);
  const error = new ErrorClass(oneLine(message), { ...failure, subcode });
  return { error, kind: recovery === undefined ? "final" : KINDS[recovery] };
}

/** Joins the lines of a server's text, which may be a list under a heading such as "1 error occurred:". */
function oneLine(text: string): string {
  const items = text.replace(/^\d+ errors? occurred:\s*\* /, "").split("\n\t* ");
  return items.join("; ").replaceAll(/\s+/g, " ").trim();
}

/** The error for a response that has not come. */
export function unavailable(message: string, failure: Omit<CallFailure, "code">): UnavailableError {
  return new UnavailableError(message, { ...failure, code: "unavailable" });
}

/** True if the token is unknown, expired or revoked. */
export function isInvalidToken(error: unknown): boolean {
  return error instanceof PermissionDeniedError && error.subcode === "invalid_token";
}

/** The subcode of `unavailable` for a handshake that has failed over a certificate. */
export const UNTRUSTED = "untrusted";

export function isUntrusted(error: unknown): boolean {
  return error instanceof CallError && error.subcode === UNTRUSTED;
}

export function isRetryable(error: unknown): boolean {
  return error instanceof CallError && error.retryable;
}

/** True if a later try can help a call that does no harm twice, such as a renewal. */
export function mayPass(error: unknown): boolean {
  return error instanceof CallError && (error.retryable || RECOVERIES.has(error.code));
}

/** Turns the error `not_found` into undefined. */
export async function ifFound<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response;
  } catch (error) {
    if (error instanceof CallError && error.code === "not_found") return undefined;
    throw error;
  }
}

/** The text that grpc-js gives a call whose stream was reset with ENHANCE_YOUR_CALM. */
const RESET_BY_LIMIT = "Bandwidth exhausted";
/** Statuses that grpc-js gives a call whose connection broke. */
const BROKEN: ReadonlySet<number> = new Set([status.CANCELLED, status.UNKNOWN, status.INTERNAL]);

/** A failure without a response of Strongroom: a broken connection, a time-out, or an error of gRPC itself. */
function unspoken(thrown: TryError, address: string): Failure {
  const { details } = thrown;
  const grpcStatus: number = thrown.code;
  const kind = thrown.sent ? "uncertain" : "clean";
  const failure = { address, grpcStatus, cause: thrown };
  if (grpcStatus === status.UNAVAILABLE) {
    // grpc-js passes on only the text of the handshake's error.
    const subcode = /certificate|unknown ca/i.test(details) ? UNTRUSTED : undefined;
    return { error: unavailable(`${address} cannot be reached: ${details}`, { ...failure, subcode }), kind };
  }
  if (grpcStatus === status.DEADLINE_EXCEEDED) {
    return { error: unavailable(`${address} did not answer in time`, failure), kind };
  }
  // Node's HTTP/2 server can reset a stream that opens just as another closes at the connection's limit.
  if (BROKEN.has(grpcStatus) || details.startsWith(RESET_BY_LIMIT)) {
    return { error: unavailable(`the connection to ${address} broke: ${details}`, failure), kind };
  }
  return { error: new CallError(details, { ...failure, code: "refused" }), kind: "final" };
}

function isTryError(error: Error): error is TryError {
  return "code" in error && "details" in error && "metadata" in error && "sent" in error;
}
