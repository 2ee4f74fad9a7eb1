/** `sys/wrapping/lookup`: the origin of a wrapped response, without unwrapping it. */

import { namespaceOf } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { type DataResponse, formatTimestamp } from "@strongroom/logical";
import { presentedToken, TOKEN_FIELD } from "./presented-token.ts";

export function wrappingLookupPath({ wrapper }: Pick<CoreServices, "wrapper">): SystemPath {
  const lookup = (context: SystemContext, token: string | undefined): DataResponse => {
    const found = wrapper.find(context.transaction, presentedToken(context, token), context.nowMs);
    // A response from a namespace below must not pass for one from the same path in this namespace.
    const prefix = found.namespace.path.slice(namespaceOf(context.transaction).path.length);
    return {
      kind: "data",
      data: {
        creation_path: prefix + found.creationPath,
        creation_time: formatTimestamp(found.creationTimeMs),
        creation_ttl: found.ttlSeconds,
      },
    };
  };
  return defineSystemPath({
    pattern: "wrapping/lookup",
    effect: "none",
    access: "login",
    fields: TOKEN_FIELD,
    operations: {
      read: {
        summary: "Show the origin of the wrapped response of this request's token.",
        handler: (context) => lookup(context, undefined),
      },
      update: {
        summary: "Show the origin of a wrapped response.",
        handler: (context, fields) => lookup(context, fields.get("token")),
      },
    },
    synopsis: "The path and time of a wrapped response, without unwrapping it.",
    description: "Check this before unwrapping: an unexpected path means a theft or a mistake.",
  });
}
