/** `sys/wrapping/unwrap`: returns the wrapped response, once. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { RawJson } from "@strongroom/logical";
import { presentedToken, TOKEN_FIELD } from "./presented-token.ts";

export function unwrapPath({ wrapper }: Pick<CoreServices, "wrapper">): SystemPath {
  return defineSystemPath({
    pattern: "wrapping/unwrap",
    access: "login",
    run: "transaction",
    reply: "verbatim",
    fields: TOKEN_FIELD,
    operations: {
      update: {
        summary: "Unwrap a response.",
        handler: (context, fields) => {
          const found = wrapper.find(context.transaction, presentedToken(context, fields.get("token")), context.nowMs);
          context.recordRead(found.creationPath, found.namespace);
          context.recordEnd?.({ kind: "token", name: found.entry.accessor });
          return { kind: "data", data: new RawJson(wrapper.unwrap(context.transaction, found)) };
        },
      },
    },
    synopsis: "Unwrap a response; possible only once, on any node.",
    description:
      "Returns the response as it would have been without wrapping. If the token is already used, someone else may have read it.",
  });
}
