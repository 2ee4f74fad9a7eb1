/** The requests of commands. Bodies are text, and numbers keep their digits. */
import type { Readable } from "node:stream";
import type { Refusal } from "../transport/http-refusal.ts";

type Method = "GET" | "PUT" | "POST" | "PATCH" | "DELETE" | "LIST";

export interface ApiRequest {
  readonly method: Method;
  /** Path below `/v1/`, not percent-encoded. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string | readonly string[]>>;
  /** JSON text, sent unchanged. */
  readonly body?: string;
  /** Replaces `body` by a stream of any length, opened for each attempt. */
  readonly upload?: () => Readable;
  readonly token?: string;
  /**
   * The command itself needs the response: it is never wrapped, and the request is sent even if the command is only
   * previewed.
   */
  readonly preflight?: true;
  /** Replaces the connection's wrapping time for this request. */
  readonly wrapTtl?: string;
  /** Accepts a successful response that is not JSON, such as a certificate. */
  readonly anyContent?: boolean;
  /** Goes to the root namespace, whichever the connection names. */
  readonly inRoot?: true;
  /** The caller slows down after the status 429, so the request is not repeated for it. */
  readonly isPaced?: true;
  /** Closes the connection. */
  readonly signal?: AbortSignal | undefined;
}

export interface ApiResponse {
  readonly status: number;
  readonly text: string;
  readonly contentType?: string | undefined;
  /** The node that has answered. */
  readonly address?: URL;
  /** The ID of a failed request, or of a deletion. */
  readonly requestId?: string | undefined;
  /** The codes of an error. */
  readonly refusal?: Refusal | undefined;
  /** Parsed body; undefined if there is none. */
  readonly json: ApiBody | undefined;
}

export interface ApiBody {
  readonly [name: string]: unknown;
  readonly data?: Readonly<Record<string, unknown>> | null;
  readonly errors?: readonly string[];
  readonly warnings?: readonly string[] | null;
  readonly auth?: Readonly<Record<string, unknown>> | null;
  readonly wrap_info?: Readonly<Record<string, unknown>> | null;
}

export interface Api {
  /** Returns the response whatever its status. Throws `RemoteError` if there is none. */
  send(request: ApiRequest): Promise<ApiResponse>;
  /** Also throws `RemoteError` for a status that is neither a success nor in `accepted`. */
  call(request: ApiRequest, accepted?: readonly number[]): Promise<ApiResponse>;
}
