/** Obtains the client's own token, over either transport. */

import { ResponseError } from "../errors.ts";
import { checkToken } from "../settings.ts";
import { uuidV7 } from "../transport/uuid-v7.ts";
import type { CallOptions, JsonObject, LoginMethod, LoginTools } from "../types.ts";
import { type Context, waitFor } from "./context.ts";
import type { Refusals } from "./refusals.ts";
import type { Lifetime } from "./renewals.ts";

export interface Login extends Lifetime {
  readonly token: string;
  /** True if the login created the token, false if the method returned an existing one. */
  readonly created: boolean;
}

/** The requests that a transport makes for logins. */
export interface TokenCalls {
  /** Writes to a path, and returns the body of the response. */
  post(request: LoginRequest, options: CallOptions): Promise<LoginBody>;
  lookUp(token: string, options: CallOptions): Promise<Lifetime>;
  renew(token: string, options: CallOptions): Promise<Lifetime>;
}

interface LoginRequest {
  readonly path: string;
  readonly data: JsonObject;
  readonly token?: string | undefined;
  readonly requestId: string;
}

export interface LoginBody {
  readonly data?: JsonObject | null;
  readonly auth?: {
    readonly client_token: string;
    readonly lease_duration: number;
    readonly renewable: boolean;
    readonly num_uses?: number;
  } | null;
}

export async function logIn(
  calls: TokenCalls,
  method: LoginMethod,
  context: Context,
  refusals: Refusals,
): Promise<Login> {
  const options = { signal: context.closed };
  // With the idempotency key, retries use a single-use secret ID only once.
  const post = (path: string, data: JsonObject, token?: string): Promise<LoginBody> =>
    refusals.guard({ path, data }, () =>
      calls.post({ path, data, token, requestId: uuidV7(context.clock.wallMs(), context.entropy) }, options),
    );
  const tools: LoginTools = {
    async unwrap(token, creationPath) {
      checkToken(token);
      const { data } = await post("sys/wrapping/lookup", { token });
      if (data?.["creation_path"] !== creationPath) {
        throw new ResponseError(`the wrapping token was not created at ${creationPath}, so it is not used`);
      }
      return (await post("sys/wrapping/unwrap", {}, token)).data ?? {};
    },
  };
  const given = await waitFor(context, method(tools), { ...options, deadlineMs: context.deadlineMs });
  if ("token" in given) {
    checkToken(given.token);
    const lookUp = (): Promise<Lifetime> => calls.lookUp(given.token, options);
    const lifetime = await refusals.guard({ path: "auth/token/lookup-self", data: given }, lookUp);
    return { ...lifetime, token: given.token, created: false };
  }
  const { auth } = await post(given.path, given.data);
  if (!auth?.client_token) {
    throw new ResponseError(`${given.path} returned no token: it is not a login, or it requires a second factor`);
  }
  const ttlSeconds = auth.lease_duration || Number.POSITIVE_INFINITY;
  return {
    token: auth.client_token,
    ttlSeconds,
    renewable: auth.renewable,
    hasLimitedUses: Boolean(auth.num_uses),
    created: true,
  };
}
