/** Finds the approvers and the reason of a request, for its audit records and for the log of changes. */
import { unescape as unescapeQuery } from "node:querystring";
import type { Justification } from "@strongroom/audit";
import type { CoreRequest } from "../request/request.ts";
import type { Attempt } from "./request-state.ts";

export const MAX_REASON_LENGTH = 500;
const REASON_HEADER = "strongroom-reason";

/** An approved request has those of its approval. Any other write may give a reason, of which the start is kept. */
export function justificationOf({ services, state, tx, nowMs, bearer }: Attempt): Justification | undefined {
  const { request, changes } = state;
  if (bearer === undefined) return undefined;
  if (request.approved !== undefined)
    return services.gatekeeper.justification({ services, tx, nowMs, bearer }, request.approved);
  const reason = changes ? reasonOf(request).trim() : "";
  return reason === "" ? undefined : { approvedBy: [], reason: reason.slice(0, MAX_REASON_LENGTH).toWellFormed() };
}

export function reasonOf(request: Pick<CoreRequest, "header">): string {
  return headerText(request, REASON_HEADER);
}

/** The header has UTF-8, plain or percent-encoded. */
export function headerText({ header }: Pick<CoreRequest, "header">, name: string): string {
  const sent = header?.(name).at(-1);
  return sent === undefined ? "" : unescapeQuery(Buffer.from(sent, "latin1").toString());
}
