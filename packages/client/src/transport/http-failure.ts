/** Classifies the failure of one attempt over HTTP. */
import { NetworkError, networkFailureOf } from "@strongroom/network";
import { CallError } from "../errors.ts";
import { type Failure, refusal, UNTRUSTED, unavailable } from "./failure.ts";
import { status } from "./grpc-status.ts";
import { refusalOf } from "./http-refusal.ts";
import type { RawReply } from "./http-types.ts";

/** A response with the status of an error. It is the `cause` of the `CallError`. */
export class ReplyError extends Error {
  /** Replaces the usual meaning of the response for the next attempt. */
  readonly kind: Failure["kind"] | undefined;
  readonly #reply: RawReply;

  constructor(reply: RawReply, kind?: Failure["kind"]) {
    super(`the response has the status ${reply.status}`);
    this.kind = kind;
    this.#reply = reply;
  }

  get reply(): RawReply {
    return this.#reply;
  }
}

const GRPC_STATUS: Readonly<Record<number, number>> = {
  400: status.INVALID_ARGUMENT,
  401: status.UNAUTHENTICATED,
  403: status.PERMISSION_DENIED,
  404: status.NOT_FOUND,
  405: status.UNIMPLEMENTED,
  429: status.RESOURCE_EXHAUSTED,
  500: status.INTERNAL,
  502: status.UNAVAILABLE,
  503: status.UNAVAILABLE,
  504: status.UNAVAILABLE,
};
const MESSAGE_LENGTH_MAX = 2000;

export function readHttpFailure(thrown: Error, address: string): Failure {
  if (thrown instanceof ReplyError) return refused(thrown, address);
  if (!(thrown instanceof NetworkError)) {
    const failure = { code: "internal", address, grpcStatus: status.INTERNAL, cause: thrown };
    return { error: new CallError(`the request could not be sent: ${thrown.message}`, failure), kind: "final" };
  }
  const subcode = thrown.unsent && networkFailureOf(thrown.cause) === "untrusted" ? UNTRUSTED : undefined;
  const failure = { subcode, address, grpcStatus: status.UNAVAILABLE, cause: thrown };
  const error = unavailable(`${address} cannot be reached: ${thrown.reason}`, failure);
  if (subcode === UNTRUSTED) return { error, kind: "sealed" };
  return { error, kind: thrown.unsent ? "clean" : "uncertain" };
}

/** Returns the error that a call would have thrown for a response. `source` names its origin in the message. */
export function errorOfReply(reply: RawReply, source: string): CallError {
  return refused(new ReplyError(reply), source).error;
}

/** The response that caused an error, if a server sent one. */
export function replyOf(error: unknown): RawReply | undefined {
  if (error instanceof ReplyError) return error.reply;
  return error instanceof CallError ? replyOf(error.cause) : undefined;
}

function refused(cause: ReplyError, address: string): Failure {
  const { status: http } = cause.reply;
  const { errors, isFromApi, ...codes } = refusalOf(cause.reply);
  const message = errors.join("; ").slice(0, MESSAGE_LENGTH_MAX) || `${address} responded with the status ${http}`;
  const grpcStatus = GRPC_STATUS[http] ?? status.UNKNOWN;
  const isTemporary = http === 408 || http === 429 || http === 503;
  const { error, kind } = refusal(message, { ...codes, address, grpcStatus, isTemporary, cause });
  if (cause.kind !== undefined) return { error, kind: cause.kind };
  // A gateway may have forwarded the request before it failed.
  if (http === 502 || http === 504 || (http === 503 && !isFromApi)) return { error, kind: "uncertain" };
  return { error, kind: kind === "final" && isTemporary && error.code !== "disk_full" ? "clean" : kind };
}
