/** `sys/wrapping/rewrap`: replaces a wrapping token with a new one for the same content. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { presentedToken, TOKEN_FIELD } from "./presented-token.ts";

export function rewrapPath({ wrapper }: Pick<CoreServices, "wrapper">): SystemPath {
  return defineSystemPath({
    pattern: "wrapping/rewrap",
    access: "policy",
    run: "transaction",
    reply: "envelope",
    fields: TOKEN_FIELD,
    operations: {
      update: {
        summary: "Replace a wrapping token.",
        handler: (context, fields) => {
          const found = wrapper.find(context.transaction, presentedToken(context, fields.get("token")), context.nowMs);
          context.answerWrap(wrapper.rewrap(context.transaction, found, context.nowMs));
          context.recordEnd?.({ kind: "token", name: found.entry.accessor });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Replace a wrapping token, with the original TTL.",
    description:
      "Use this for responses that stay wrapped for long. The content is not revealed, and the old token becomes invalid.",
  });
}
