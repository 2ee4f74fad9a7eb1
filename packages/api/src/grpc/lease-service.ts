/** `LeaseService`: each method is one request to `sys/leases`. */
import type { CoreResult } from "@strongroom/core";
import type { LeaseSchema, LeaseService, MessageInitShape } from "@strongroom/proto";
import { present } from "@strongroom/runtime";
import type { Call, CoreCaller } from "./core-caller.ts";
import type { Handlers } from "./dispatcher.ts";
import { jsonBody, nonZero } from "./json-body.ts";
import { dataOf, envelopeOf, flagMember, numberMember, textMember, timeMember, warningsOf } from "./members.ts";

export function leaseHandlers(core: CoreCaller): Handlers<typeof LeaseService> {
  const send = (call: Call, action: string, fields: Record<string, unknown>): Promise<CoreResult> =>
    core.call(call, { operation: "update", path: `sys/leases/${action}`, body: jsonBody(nonZero(fields)) });

  return {
    async lookupLease({ leaseId }, call) {
      const data = dataOf(await send(call, "lookup", { lease_id: leaseId }));
      return {
        lease: {
          id: textMember(data, "id"),
          ttlSeconds: BigInt(numberMember(data, "ttl")),
          renewable: flagMember(data, "renewable"),
        },
        issueTime: timeMember(data, "issue_time"),
        expireTime: timeMember(data, "expire_time"),
      };
    },

    async renewLease({ leaseId, incrementSeconds }, call) {
      const result = await send(call, "renew", { lease_id: leaseId, increment: incrementSeconds });
      return { lease: leaseOf(result), warnings: warningsOf(result) };
    },

    async revokeLease({ leaseId }, call) {
      await send(call, "revoke", { lease_id: leaseId });
      return {};
    },
  };
}

export function leaseOf(result: CoreResult): MessageInitShape<typeof LeaseSchema> {
  const { leaseId, ttlSeconds, renewable } = present(envelopeOf(result).lease, "the response has a lease");
  return { id: leaseId, ttlSeconds: BigInt(ttlSeconds), renewable };
}
