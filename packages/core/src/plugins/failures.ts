/** The failures of calls to a plugin, and the errors that clients get for them. */
import { LogicalError, type PluginAnswer, type PluginFailure } from "@strongroom/logical";
import type { LogicalErrorCode, StrongroomError } from "@strongroom/runtime";
import { OutcomeUnknownError } from "@strongroom/storage";

const CODES: Readonly<Record<number, LogicalErrorCode>> = {
  403: "permission_denied",
  404: "unsupported_path",
  405: "unsupported_operation",
  413: "body_too_large",
  415: "unsupported_media_type",
  429: "overloaded",
};

/** The call was not made. */
export function notRunning(message: string): PluginFailure {
  return { kind: "error", reason: "not-running", status: 503, message };
}

/** The call may have been made. */
export function answerLost(message: string): PluginFailure {
  return { kind: "error", reason: "unknown-outcome", status: 500, message };
}

export function refusedCall(status: number, message: string): PluginFailure {
  return { kind: "error", reason: "refused", status, message };
}

export function errorOf({ reason, status, message }: PluginFailure): StrongroomError {
  if (reason === "unknown-outcome") return new OutcomeUnknownError(message);
  const code = CODES[status] ?? (status < 500 ? "invalid_request" : "external_error");
  // The reason may quote the program's standard error, which a client without a token must not read.
  const absent = reason === "not-running" && { retryAfterMs: 1000, summary: "the plugin of this mount is not running" };
  return new LogicalError(code, message, { httpStatus: status, ...absent });
}

/** Returns the answer if it is of this kind. Throws the error of any other. */
export function expected<K extends PluginAnswer["kind"]>(
  kind: K,
  answer: PluginAnswer,
): PluginAnswer & { readonly kind: K } {
  if (answer.kind === kind) return answer as PluginAnswer & { readonly kind: K };
  throw answer.kind === "error" ? errorOf(answer) : invalidAnswer(`an answer of the kind ${answer.kind}`);
}

export function invalidAnswer(what: string): LogicalError {
  return new LogicalError("external_error", `the plugin has given ${what}, which this request cannot have`);
}
