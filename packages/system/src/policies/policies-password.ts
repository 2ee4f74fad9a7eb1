/** `sys/policies/password`: the names of all password policies. */

import type { CoreServices, SystemPath } from "@strongroom/core/endpoint";
import { nameListPath } from "../common/name-list.ts";

export function policiesPasswordPath({ passwordPolicies }: Pick<CoreServices, "passwordPolicies">): SystemPath {
  return nameListPath({
    pattern: "policies/password",
    access: "policy",
    names: (tx) => passwordPolicies.list(tx),
    summary: "List the names of all password policies.",
    synopsis: "The names of all password policies.",
    description: "Engines that generate passwords refer to these names.",
  });
}
