/**
 * Failures between this node and the server of another system: what happened, in words for the operator. The
 * texts of errors are matched and never repeated, because they may contain secrets.
 */
import { StrongroomError } from "@strongroom/runtime";

interface NetworkErrorOptions {
  readonly unsent: boolean;
  readonly isSilence?: boolean;
  readonly url?: URL | undefined;
  readonly cause?: unknown;
}

/** A call without a usable response. The message names the origin, never the path, a header or a body. */
export class NetworkError extends StrongroomError {
  readonly code = "external_error";
  /** The message without the origin. */
  readonly reason: string;
  /** True if the server certainly has not received the request. */
  readonly unsent: boolean;
  /** True if the caller gave up because the server sent nothing for too long. */
  readonly isSilence: boolean;

  constructor(reason: string, { url, unsent, isSilence = false, cause }: NetworkErrorOptions) {
    super(url === undefined ? reason : `${url.origin}: ${reason}`, cause === undefined ? undefined : { cause });
    this.reason = reason;
    this.unsent = unsent;
    this.isSilence = isSilence;
  }
}

const REASONS = {
  refused: "the server refuses connections: check the address, and whether it runs",
  unreachable: "the server cannot be reached",
  "unknown-host": "the host name could not be looked up",
  closed: "the server closed the connection",
  silent: "the server did not answer in time",
  "no-tls": "the server does not support TLS: turn it on there, or off for the connection",
  untrusted: "the server's certificate was not accepted: check the settings for TLS",
} as const;

type NetworkFailure = keyof typeof REASONS;

/** The `code` of errors of Node and of client libraries. */
const CODES: readonly (readonly [NetworkFailure, RegExp])[] = [
  ["refused", /^ECONNREFUSED$/],
  ["unreachable", /^(?:EHOSTUNREACH|ENETUNREACH)$/],
  ["unknown-host", /^(?:ENOTFOUND|EAI_AGAIN)$/],
  ["closed", /^(?:ECONNRESET|EPIPE|PROTOCOL_CONNECTION_LOST)$/],
  ["silent", /^(?:ETIMEDOUT|ABORT_ERR)$/],
  ["no-tls", /^HANDSHAKE_NO_SSL_SUPPORT$/],
  ["untrusted", /^(?:CERT_|ERR_TLS_|ERR_SSL_|DEPTH_ZERO_|SELF_SIGNED_|UNABLE_TO_|HOSTNAME_|HANDSHAKE_SSL_ERROR)/],
];

/** The texts of errors without a code: those of `pg`, and of an `AbortSignal`. */
const MESSAGES: readonly (readonly [NetworkFailure, RegExp])[] = [
  ["no-tls", /does not support SSL/],
  ["silent", /timeout|aborted/i],
  ["closed", /terminated|not queryable|closed/],
];

/** Undefined if the error is of another kind. */
export function networkFailureOf(error: unknown): NetworkFailure | undefined {
  const code = codeOf(error);
  const [signs, text] = code === "" ? [MESSAGES, error instanceof Error ? error.message : ""] : [CODES, code];
  return signs.find(([, sign]) => sign.test(text))?.[0];
}

export function describeNetworkFailure(error: unknown): string {
  if (error instanceof NetworkError) return error.reason;
  const failure = networkFailureOf(error);
  const code = codeOf(error);
  // The other codes say no more than the reason.
  const shown = code !== "" && (failure === undefined || failure === "untrusted") ? ` (${code})` : "";
  return (failure === undefined ? "the connection failed" : REASONS[failure]) + shown;
}

/** The `code` of an error of Node or of a client library, or "". */
export function codeOf(error: unknown): string {
  const { code } = (error ?? {}) as { readonly code?: unknown };
  return typeof code === "string" && /^[A-Z][A-Z0-9_]*$/.test(code) ? code : "";
}
