/**
 * `auth/token/accessors`: the accessors of all tokens. An accessor is enough to look up and revoke its token, so this
 * needs sudo.
 */

import { ListTooLargeError } from "@strongroom/barrier";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { liveAccessors } from "@strongroom/core/token";
import { listResponse } from "@strongroom/logical";

const MOST = 100_000;

export function tokenAccessorsPath({ tokens }: Pick<CoreServices, "tokens">): SystemPath {
  return defineSystemPath({
    pattern: "accessors",
    access: "sudo",
    operations: {
      list: {
        summary: "List the accessors of all tokens.",
        handler: async ({ transaction, nowMs }) => {
          const accessors: string[] = [];
          for await (const accessor of liveAccessors(tokens.store, transaction, nowMs)) {
            if (accessors.push(accessor) > MOST) throw new ListTooLargeError(MOST);
          }
          return listResponse(accessors.sort());
        },
      },
    },
    synopsis: "The accessors of all tokens.",
    description: "An accessor cannot be used as a token, but to look up, renew and revoke it.",
  });
}
