/** The gRPC calls that obtain and renew the client's own token. */
import { LogicalService, Operation, TokenService } from "@strongroom/proto";
import { fromUtf8, present, utf8 } from "@strongroom/runtime";
import { parseJson, stringifyJson } from "../json.ts";
import type { Caller } from "../transport/caller.ts";
import type { LoginBody, TokenCalls } from "./login.ts";

export function grpcTokenCalls(caller: Caller): TokenCalls {
  const { lookupSelf, renewSelf } = TokenService.method;
  return {
    async post({ path, data, token, requestId }, options) {
      const request = { operation: Operation.WRITE, path, body: utf8(stringifyJson(data)), requestId };
      const { body } = await caller.call(LogicalService.method.execute, request, { write: false, token }, options);
      return parseJson(fromUtf8(body) || "{}") as LoginBody;
    },
    async lookUp(token, options) {
      const { info, expireTime } = await caller.call(lookupSelf, {}, { write: false, token }, options);
      const { ttlSeconds, renewable, numUses } = present(info, "the response describes the token");
      const seconds = expireTime === undefined ? Number.POSITIVE_INFINITY : Number(ttlSeconds);
      return { renewable, ttlSeconds: seconds, hasLimitedUses: numUses !== 0n };
    },
    async renew(token, options) {
      const { info } = await caller.call(renewSelf, {}, { write: false, token }, options);
      const { ttlSeconds, renewable } = present(info, "the response describes the token");
      return { ttlSeconds: Number(ttlSeconds), renewable };
    },
  };
}
