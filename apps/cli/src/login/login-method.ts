/** The contract of a method of `strongroom login`. */
import type { ApiBody, ServerApi } from "../http/server-api.ts";
import type { Context } from "../input/context.ts";

interface Login {
  /** A connection without a token. */
  readonly api: ServerApi;
  /** The value of `-method`. */
  readonly type: string;
  /** Mount path, such as `auth/userpass`. */
  readonly mount: string;
  /** `key=value` arguments. */
  readonly data: readonly string[];
  /** Further fields of the request. */
  readonly extra?: Readonly<Record<string, string>>;
  /** Runs while the server works on the login. `signal` is aborted at the response. */
  readonly meanwhile?: (signal: AbortSignal) => Promise<void>;
}

/** Returns the server's response, which may still ask for a second factor. Throws `LocalError` and `RemoteError`. */
export type LoginMethod = (context: Context, login: Login) => Promise<ApiBody>;
