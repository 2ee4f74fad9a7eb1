/**
 * The terms by which a search skips blocks of records (ADR 124). If a query selects a record, then the record has all terms
 * of one alternative of each of the query's conditions.
 */
import type { ClientNames, Principal } from "./client-names.ts";
import { principalOf, type SearchedRecord } from "./found-request.ts";
import type { SearchQuery } from "./types.ts";

/** A list of alternatives, each of which is a list of terms. */
export type Condition = readonly (readonly string[])[];

/** The term of a record that stands for requests without describing them. Every search must see it. */
export const UNDESCRIBED = "undescribed";
/** With more alternatives, testing a block for each of them is no cheaper than reading it. */
const ALTERNATIVES_MAX = 4096;

export function termsOf(record: SearchedRecord): readonly string[] {
  const { type, event, shortened, request } = record;
  if (type === "refused" || event === "resumed" || shortened !== undefined) return [UNDESCRIBED];
  const principal = principalOf(record);
  const path = (request?.namespace?.path ?? "") + (request?.path ?? "");
  return [
    requestTerm(request?.id ?? ""),
    ...path.split("/").map(pathTerm),
    ...[...exactNames(principal), principal.roleName].map(nameTerm),
  ];
}

/** `names` are those of the query's client, if it has one. */
export function conditionsOf(query: SearchQuery, names: ClientNames | undefined): readonly Condition[] {
  const conditions = [pathCondition(query)];
  if (query.requestId !== "") conditions.push([[requestTerm(query.requestId)]]);
  if (names !== undefined) {
    const all = [...exactNames(names), ...names.roleNames.map(({ name }) => name)];
    conditions.push(all.map((name) => [nameTerm(name)]));
  }
  return conditions.filter((alternatives) => alternatives.length <= ALTERNATIVES_MAX);
}

function pathCondition({ path, alsoAt = [], alsoRead = [], otherNames = [], tenant }: SearchQuery): Condition {
  const recorded = otherNames.flatMap(({ starts, periods }) =>
    starts.flatMap(([start]) => periods.map(({ name }) => start + name)),
  );
  // A tenant's paths lack the start of the recorded ones, so nothing says that their first segment is a whole one.
  const first = tenant === undefined ? 0 : 1;
  return [path, ...alsoAt, ...alsoRead, ...recorded].map((pattern) =>
    pattern
      .split("/")
      .slice(first)
      .filter((segment) => segment !== "" && segment !== "+" && !segment.includes("*"))
      .map(pathTerm),
  );
}

function exactNames({ tokens, entityIds, roles, displayNames }: ClientNames | Principal): readonly string[] {
  return [...tokens, ...entityIds, ...roles, ...displayNames];
}

function pathTerm(segment: string): string {
  return `path ${segment}`;
}

/** A role is also found by the end of its path, so only the last segment of a name counts. */
function nameTerm(name: string): string {
  return `name ${name.slice(name.lastIndexOf("/") + 1)}`;
}

/** The id of a request also finds its parts, whose ids go on after a dot. */
function requestTerm(id: string): string {
  return `request ${id.split(".", 1)[0]}`;
}
