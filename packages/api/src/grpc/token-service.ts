/** `TokenService`: each method is one request to `auth/token`. */
import type { CoreResult } from "@strongroom/core";
import type { MessageInitShape, TokenInfoSchema, TokenService } from "@strongroom/proto";
import { fromUtf8, present } from "@strongroom/runtime";
import type { CoreCaller } from "./core-caller.ts";
import type { Handlers } from "./dispatcher.ts";
import { jsonBody, nonZero } from "./json-body.ts";
import {
  dataOf,
  envelopeOf,
  flagMember,
  numberMember,
  textList,
  textMap,
  textMember,
  timeMember,
  warningsOf,
} from "./members.ts";
import { checkedPath } from "./paths.ts";

export function tokenHandlers(core: CoreCaller): Handlers<typeof TokenService> {
  return {
    async createToken(request, call) {
      const fields = nonZero({
        policies: request.policies,
        meta: request.metadata,
        ttl: request.ttlSeconds,
        explicit_max_ttl: request.explicitMaxTtlSeconds,
        num_uses: request.numUses,
        type: request.type,
        display_name: request.displayName,
        no_default_policy: request.noDefaultPolicy,
      });
      const result = await core.call(call, {
        operation: "update",
        path: request.role === "" ? "auth/token/create" : checkedPath(`auth/token/create/${request.role}`),
        body: jsonBody({ ...fields, renewable: request.renewable }),
        idempotencyKey: request.requestId,
      });
      const { token, info } = issuedToken(result);
      return { token: fromUtf8(token), info, warnings: warningsOf(result) };
    },

    async lookupSelf(_request, call) {
      const data = dataOf(await core.call(call, { operation: "read", path: "auth/token/lookup-self" }));
      const info = {
        accessor: textMember(data, "accessor"),
        policies: [...new Set([...textList(data, "policies"), ...textList(data, "identity_policies")])].sort(),
        metadata: textMap(data, "meta"),
        ttlSeconds: BigInt(numberMember(data, "ttl")),
        renewable: flagMember(data, "renewable"),
        entityId: textMember(data, "entity_id"),
        type: textMember(data, "type"),
        orphan: flagMember(data, "orphan"),
        numUses: BigInt(numberMember(data, "num_uses")),
      };
      return data["expire_time"] === null ? { info } : { info, expireTime: timeMember(data, "expire_time") };
    },

    async renewSelf({ incrementSeconds }, call) {
      const body = jsonBody(nonZero({ increment: incrementSeconds }));
      const result = await core.call(call, { operation: "update", path: "auth/token/renew-self", body });
      return { info: issuedToken(result).info, warnings: warningsOf(result) };
    },

    async revokeSelf(_request, call) {
      await core.call(call, { operation: "update", path: "auth/token/revoke-self" });
      return {};
    },
  };
}

function issuedToken(result: CoreResult): { token: Uint8Array; info: MessageInitShape<typeof TokenInfoSchema> } {
  const auth = present(envelopeOf(result).auth, "the response has a token");
  const info = {
    accessor: auth.accessor,
    policies: [...auth.policies],
    metadata: auth.metadata ?? {},
    ttlSeconds: BigInt(auth.leaseDurationSeconds),
    renewable: auth.renewable,
    entityId: auth.entityId,
    type: auth.tokenType,
    orphan: auth.orphan,
    numUses: BigInt(auth.numUses),
  };
  return { token: auth.clientToken, info };
}
