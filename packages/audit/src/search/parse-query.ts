/** Reads the parameters of a search, for the endpoint and for a search of files. */
import { invalid } from "@strongroom/logical";
import { Networks, parseDurationMs } from "@strongroom/runtime";
import type { SearchQuery } from "./types.ts";

export const AUDITED_OPERATIONS: readonly string[] = [
  "read",
  "list",
  "create",
  "update",
  "patch",
  "delete",
  "recover",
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

const DATE = /^\d{4}-\d\d-\d\d$/;
const TIME = /^\d{4}-\d\d-\d\dT\d\d:\d\d(?::\d\d(?:\.\d{1,9})?)?(?:Z|[+-]\d\d:\d\d)$/;
const POSITION = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z_[0-9a-f-]{8,40}_\d{15}$/;
const LAST_TIME_MS = Date.UTC(9999, 0);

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
  return { ...given, path: given.path.replace(/^\/(?:v1\/)?/, ""), since, until };
}

function timeOf(name: string, text: string, nowMs: number): string {
  if (text === "") return "";
  const agoMs = parseDurationMs(text) ?? Number.NaN;
  const ms = DATE.test(text) || TIME.test(text) ? Date.parse(text) : agoMs >= 0 ? nowMs - agoMs : Number.NaN;
  if (ms < LAST_TIME_MS) return new Date(Math.max(0, ms)).toISOString();
  throw invalid(
    `"${name}" takes a duration such as 24h, a date such as 2026-01-02, or a time such as 2026-01-02T15:04:05Z`,
  );
}
