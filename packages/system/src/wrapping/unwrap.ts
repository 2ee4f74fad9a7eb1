/** `sys/wrapping/unwrap`: returns the wrapped response, once. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { RawJson } from "@strongroom/logical";
import { HeldRequests, type RequestServices } from "../approvals/held-requests.ts";
import { runHeld } from "../approvals/run-held.ts";
import { presentedToken, TOKEN_FIELD } from "./presented-token.ts";

export function unwrapPath(services: RequestServices & Pick<CoreServices, "wrapper">): SystemPath {
  const { wrapper } = services;
  return defineSystemPath({
    pattern: "wrapping/unwrap",
    effect: "session",
    access: "login",
    reply: "verbatim",
    fields: TOKEN_FIELD,
    operations: {
      update: {
        summary: "Unwrap a response.",
        handler: (context, fields) => {
          const token = presentedToken(context, fields.get("token"));
          const found = wrapper.find(context.transaction, token, context.nowMs);
          const held = HeldRequests.find(services, context, found.namespace, found.entry.accessor);
          if (held !== undefined) return runHeld(services, context, held, token);
          context.recordRead(found.creationPath, found.namespace);
          context.recordEnd?.({ kind: "token", name: found.entry.accessor });
          return { kind: "data", data: new RawJson(wrapper.unwrap(context.transaction, found)) };
        },
      },
    },
    synopsis: "Unwrap a response; possible only once, on any node.",
    description:
      "Returns the response as it would have been without wrapping. If the token is already used, someone else may have read it. " +
      "The token of a request that a gate holds runs that request once it is approved, or returns the response of a write that its approval has applied.",
  });
}
