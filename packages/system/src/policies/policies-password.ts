/** `sys/policies/password`: the names of all password policies. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { listResponse } from "@strongroom/logical";

export function policiesPasswordPath({ passwordPolicies }: Pick<CoreServices, "passwordPolicies">): SystemPath {
  return defineSystemPath({
    pattern: "policies/password",
    access: "policy",
    fields: {},
    operations: {
      list: {
        summary: "List the names of all password policies.",
        handler: async (context) => listResponse(await passwordPolicies.list(context.transaction)),
      },
    },
    synopsis: "The names of all password policies.",
    description: "Engines that generate passwords refer to these names.",
  });
}
