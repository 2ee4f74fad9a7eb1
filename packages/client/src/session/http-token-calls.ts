/** The HTTP requests that obtain and renew the client's own token. */
import { PermissionDeniedError } from "../errors.ts";
import { isInvalidToken } from "../transport/failure.ts";
import type { HttpCaller } from "../transport/http-caller.ts";
import type { LoginBody, TokenCalls } from "./login.ts";
import type { Lifetime } from "./renewals.ts";

/** Stands for the lifetime of a token whose end is unknown. */
export const ENDLESS: Lifetime = { ttlSeconds: Number.POSITIVE_INFINITY, renewable: false };

/** `namespace` is the token's, if it is not the connection's. */
export function httpTokenCalls(caller: HttpCaller, namespace: string | undefined): TokenCalls {
  return {
    async post(request, options) {
      // The other requests look up and open a wrapping token, and create nothing.
      const isLogin = !request.path.startsWith("sys/");
      const sent = { ...request, method: "POST", namespace, hasKey: isLogin } as const;
      if (isLogin) await caller.findResponsiveNode(sent, options);
      return (await caller.call(sent, options)).body;
    },
    async lookUp(token, options) {
      try {
        const { body } = await caller.call(
          { method: "GET", path: "auth/token/lookup-self", token, namespace },
          options,
        );
        const { ttl, expire_time: expireTime, renewable, num_uses: uses } = (body as LoginBody).data ?? {};
        const ttlSeconds = expireTime ? Number(ttl) : Number.POSITIVE_INFINITY;
        return { ttlSeconds, renewable: renewable === true, hasLimitedUses: Boolean(uses) };
      } catch (error) {
        if (!(error instanceof PermissionDeniedError) || isInvalidToken(error)) throw error;
        // A token without the default policy is valid, but cannot know its end.
        return ENDLESS;
      }
    },
    async renew(token, options) {
      const { body } = await caller.call({ method: "POST", path: "auth/token/renew-self", token, namespace }, options);
      const { auth } = body as LoginBody;
      return { ttlSeconds: auth?.lease_duration ?? 0, renewable: auth?.renewable === true };
    },
  };
}
