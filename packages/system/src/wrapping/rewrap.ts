/** `sys/wrapping/rewrap`: replaces a wrapping token with a new one for the same content. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { refused } from "@strongroom/logical";
import { HeldRequests, type RequestServices } from "../approvals/held-requests.ts";
import { presentedToken, TOKEN_FIELD } from "./presented-token.ts";

export function rewrapPath(services: RequestServices & Pick<CoreServices, "wrapper">): SystemPath {
  const { wrapper } = services;
  return defineSystemPath({
    pattern: "wrapping/rewrap",
    effect: "session",
    access: "policy",
    fields: TOKEN_FIELD,
    operations: {
      update: {
        summary: "Replace a wrapping token.",
        handler: (context, fields) => {
          const found = wrapper.find(context.transaction, presentedToken(context, fields.get("token")), context.nowMs);
          if (HeldRequests.find(services, context, found.namespace, found.entry.accessor) !== undefined) {
            throw refused("the token of a request that a gate holds cannot be replaced");
          }
          context.answerWrap(wrapper.rewrap(context.transaction, found, context.origin(), context.nowMs));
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
