/** The calls that obtain and renew the client's own token. */
import { LogicalService, Operation, TokenService } from "@strongroom/proto";
import { fromUtf8, present, utf8 } from "@strongroom/runtime";
import { ResponseError } from "../errors.ts";
import { checkToken } from "../settings.ts";
import type { Caller } from "../transport/caller.ts";
import type { CallOptions, LoginMethod } from "../types.ts";
import { type Context, waitFor } from "./context.ts";
import type { Lifetime } from "./keeper.ts";
import { uuidV7 } from "./uuid-v7.ts";

interface Login extends Lifetime {
  readonly token: string;
}

interface LoginBody {
  readonly auth?: {
    readonly client_token: string;
    readonly lease_duration: number;
    readonly renewable: boolean;
  } | null;
}

export async function logIn(caller: Caller, method: LoginMethod, context: Context): Promise<Login> {
  const options = { deadlineMs: context.deadlineMs, signal: context.closed };
  const given = await waitFor(context, method(), options);
  if ("token" in given) return lookUp(caller, given.token, options);
  const request = {
    operation: Operation.WRITE,
    path: given.path,
    body: utf8(JSON.stringify(given.data)),
    // With the key, retries use a single-use secret ID only once.
    requestId: uuidV7(context.clock.wallMs(), context.entropy),
  };
  const { body } = await caller.call(LogicalService.method.execute, request, { write: false }, options);
  const { auth } = JSON.parse(fromUtf8(body) || "{}") as LoginBody;
  if (!auth?.client_token) {
    throw new ResponseError(`${given.path} returned no token: it is not a login, or it requires a second factor`);
  }
  const ttlSeconds = auth.lease_duration || Number.POSITIVE_INFINITY;
  return { token: auth.client_token, ttlSeconds, renewable: auth.renewable };
}

export async function renewToken(caller: Caller, token: string, options: CallOptions): Promise<Lifetime> {
  const { info } = await caller.call(TokenService.method.renewSelf, {}, { write: false, token }, options);
  const { ttlSeconds, renewable } = present(info, "the response describes the token");
  return { ttlSeconds: Number(ttlSeconds), renewable };
}

async function lookUp(caller: Caller, token: string, options: CallOptions): Promise<Login> {
  checkToken(token);
  const { info, expireTime } = await caller.call(TokenService.method.lookupSelf, {}, { write: false, token }, options);
  const { ttlSeconds, renewable } = present(info, "the response describes the token");
  return { token, renewable, ttlSeconds: expireTime === undefined ? Number.POSITIVE_INFINITY : Number(ttlSeconds) };
}
