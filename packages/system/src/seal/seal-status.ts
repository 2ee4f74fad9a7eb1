/** `sys/seal-status`: the seal's state and the progress of an unseal. */

import { isHeld, isTestCopy } from "@strongroom/core/background";
import { readLocally } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { StaticKeyStatus } from "@strongroom/core/node";
import type { JsonMembers } from "@strongroom/core/request";
import { HOLD_CONDITIONS } from "../common/restore-hold-conditions.ts";
import { runningUnseal, sealStatusBody } from "./seal-status-body.ts";

export function sealStatusPath({ dependencies }: Pick<CoreServices, "dependencies">): SystemPath {
  const { seal, store } = dependencies;
  return defineSystemPath({
    pattern: "seal-status",
    access: "open",
    run: "effect",
    reply: "plain",
    conditions: HOLD_CONDITIONS,
    operations: {
      read: {
        summary: "Show whether this node is sealed.",
        handler: async () => {
          const status = await seal.status();
          const ceremony = await runningUnseal(seal, status);
          const body = {
            ...(await sealStatusBody({ ...status, nonce: ceremony?.nonce ?? "" }, dependencies)),
            ...(readLocally(store, isHeld) ? { restore_hold: true } : {}),
            ...(readLocally(store, isTestCopy) ? { test_copy: true } : {}),
          };
          const keys = (await seal.staticKeys?.()) ?? [];
          return { kind: "data", data: keys.length === 0 ? body : { ...body, static_keys: keys.map(staticKeyBody) } };
        },
      },
    },
    synopsis: "The state of this node's seal.",
    description: "Only an unsealed node shows the name and the ID of the cluster.",
  });
}

function staticKeyBody({ name, keyId, next }: StaticKeyStatus): JsonMembers {
  return { name, key_id: keyId, ...(next && { next_key_id: next.keyId, members_without_next_key: next.lacking }) };
}
