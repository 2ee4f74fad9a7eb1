/** `sys/wrapping/wrap`: wraps the client's data. */

import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { invalid, RawJson } from "@strongroom/logical";
import { copyBytes } from "@strongroom/runtime";

export function wrapPath(): SystemPath {
  return defineSystemPath({
    pattern: "wrapping/wrap",
    effect: "session",
    access: "policy",
    takesArbitraryInput: true,
    operations: {
      update: {
        summary: "Wrap a JSON object.",
        handler: (context, _fields, request) => {
          if (context.request.wrapTtlSeconds === undefined) {
            throw invalid("endpoint requires response wrapping to be used");
          }
          return { kind: "data", data: request.body === undefined ? {} : new RawJson(copyBytes(request.body.bytes())) };
        },
      },
    },
    synopsis: "Wrap a JSON object.",
    description: "Needs X-Vault-Wrap-TTL. Unwrapping returns the object unchanged.",
  });
}
