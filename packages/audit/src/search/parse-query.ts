/** Reads the parameters of a search, for the endpoint and for a search of files. */

import { invalid } from "@strongroom/logical";
import { Networks, parseTimeMs, TIME_FORMS } from "@strongroom/runtime";
import { readPath } from "@strongroom/runtime/typed-path";
import type { SearchQuery } from "./types.ts";

export const AUDITED_OPERATIONS: readonly string[] = [
  "read",
  "list",
  "create",
  "update",
  "patch",
  "delete",
  "recover",
  "plan",
  "help",
];

/** A query without conditions, for a page of one request. */
export const EVERY_REQUEST: SearchQuery = {
  path: "",
  client: "",
  addresses: [],
  operations: [],
  requestId: "",
  errors: false,
  since: "",
  until: "",
  after: "",
  limit: 1,
};

const POSITION = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z_[0-9a-f-]{8,40}_\d{15}$/;

/**
 * Takes `since` and `until` as durations before `nowMs`, dates or times. Throws `LogicalError` for a parameter that would
 * select nothing, since an empty result looks like proof.
 */
export function parseSearchQuery(given: SearchQuery, nowMs: number): SearchQuery {
  const [since, until] = [timeOf("since", given.since, nowMs), timeOf("until", given.until, nowMs)];
  if (until !== "" && since > until) throw invalid('"since" lies after "until"');
  if (Networks.parse(given.addresses) === undefined)
    throw invalid('"address" takes addresses and networks, such as 10.0.0.7 or 10.0.0.0/8');
  if (!given.operations.every((name) => AUDITED_OPERATIONS.includes(name)))
    throw invalid(`"operations" takes only ${AUDITED_OPERATIONS.join(", ")}`);
  if (given.after !== "" && !POSITION.test(given.after)) throw invalid('"after" must be the "next" of an earlier page');
  return { ...given, path: readPath(given.path).text.replace(/^\/(?:v1\/)?/, ""), since, until };
}

function timeOf(name: string, text: string, nowMs: number): string {
  if (text === "") return "";
  const ms = parseTimeMs(text, nowMs);
  if (ms === undefined) throw invalid(`"${name}" takes ${TIME_FORMS}`);
  return new Date(ms).toISOString();
}
