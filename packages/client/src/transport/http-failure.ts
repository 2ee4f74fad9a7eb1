/** Classifies the failure of one attempt over HTTP, where a response has a status and a text but no code. */
import { NetworkError } from "@strongroom/network";
import { fromUtf8 } from "@strongroom/runtime";
import { CallError, UnavailableError } from "../errors.ts";
import type { JsonObject } from "../types.ts";
import { type Failure, refusal } from "./failure.ts";
import { status } from "./grpc-status.ts";
import type { RawReply } from "./http-types.ts";

/** A response with the status of an error. It is the `cause` of the `CallError`. */
export class ReplyError extends Error {
  readonly #reply: RawReply;

  constructor(reply: RawReply) {
    super(`the response has the status ${reply.status}`);
    this.#reply = reply;
  }

  get reply(): RawReply {
    return this.#reply;
  }
}

const BY_STATUS: Readonly<Record<number, readonly [code: string, grpcStatus: number]>> = {
  400: ["invalid_request", status.INVALID_ARGUMENT],
  403: ["permission_denied", status.PERMISSION_DENIED],
  404: ["not_found", status.NOT_FOUND],
  405: ["unsupported_operation", status.UNIMPLEMENTED],
  429: ["overloaded", status.RESOURCE_EXHAUSTED],
  500: ["internal", status.INTERNAL],
  502: ["unavailable", status.UNAVAILABLE],
  503: ["unavailable", status.UNAVAILABLE],
  504: ["unavailable", status.UNAVAILABLE],
};

/** The server puts these codes in front of its message. */
const NAMED = /^(not_committed|disk_full|outcome_unknown|data_damaged|audit_unavailable|idempotency_key_[a-z]{1,9}): /;
const MESSAGE_LENGTH_MAX = 2000;

export function readHttpFailure(thrown: Error, address: string): Failure {
  if (thrown instanceof ReplyError) return refused(thrown, address);
  if (!(thrown instanceof NetworkError)) {
    const failure = { code: "internal", address, grpcStatus: status.INTERNAL, cause: thrown };
    return { error: new CallError(`the request could not be sent: ${thrown.message}`, failure), kind: "final" };
  }
  const failure = { code: "unavailable", address, grpcStatus: status.UNAVAILABLE, cause: thrown };
  const error = new UnavailableError(`${address} cannot be reached: ${thrown.reason}`, failure);
  return { error, kind: thrown.unsent ? "clean" : "uncertain" };
}

/** The response that caused an error, if a server sent one. */
export function replyOf(error: unknown): RawReply | undefined {
  if (error instanceof ReplyError) return error.reply;
  return error instanceof CallError ? replyOf(error.cause) : undefined;
}

/** Undefined unless the text is a JSON object. The parser's error is dropped, because it quotes the text. */
export function parseObject(text: string): JsonObject | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value !== null && !Array.isArray(value) ? (value as JsonObject) : undefined;
  } catch {
    return undefined;
  }
}

/** The messages in the body of an error response. */
export function errorsOf({ body }: RawReply): readonly string[] {
  const errors = parseObject(fromUtf8(body))?.["errors"];
  return Array.isArray(errors) ? errors.filter((text) => typeof text === "string") : [];
}

function refused(cause: ReplyError, address: string): Failure {
  const { reply } = cause;
  const text = errorsOf(reply).join("; ").slice(0, MESSAGE_LENGTH_MAX);
  const [usual, grpcStatus] = BY_STATUS[reply.status] ?? ["refused", status.UNKNOWN];
  const code = text === "Vault is sealed" ? "sealed" : (NAMED.exec(text)?.[1] ?? usual);
  const message = text || `${address} responded with the status ${reply.status}`;
  const failure = refusal(message, { code, address, grpcStatus, cause });
  // A gateway may have forwarded the request before it failed.
  return reply.status === 502 || reply.status === 504 ? { ...failure, kind: "uncertain" } : failure;
}
