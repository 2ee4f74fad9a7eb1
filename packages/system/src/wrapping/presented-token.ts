/** The wrapping token of a request: the one in its body, otherwise its own token. */

import type { SystemContext } from "@strongroom/core/endpoint";
import { notAWrappingToken } from "@strongroom/core/wrapping";
import { utf8 } from "@strongroom/runtime";

export const TOKEN_FIELD = {
  token: {
    type: "string",
    secret: true,
    size: "medium",
    description: "The wrapping token (default: the one of this request).",
  },
} as const;

/** Returns the wrapping token from the body, or else the request's token. Throws `LogicalError` if there is neither. */
export function presentedToken({ request }: SystemContext, inBody: string | undefined): Uint8Array {
  if (inBody !== undefined && inBody !== "") return utf8(inBody);
  if (request.token === undefined) throw notAWrappingToken();
  return request.token;
}
