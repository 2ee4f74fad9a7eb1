/** Selects audit records by their clear text. */

import { fromUtf8, orUndefined } from "@strongroom/runtime";
import { pathMatcher } from "@strongroom/runtime/typed-path";

/** A record must meet all conditions. Empty ones select everything. */
export interface RecordFilter {
  /** The request's path, as `pathMatcher` takes it. */
  readonly path: string;
  /** Other paths that pass too. */
  readonly alsoAt?: readonly string[];
  readonly types: readonly string[];
  readonly operations: readonly string[];
  /** An entity id or a display name. */
  readonly client: string;
  /** If true, only records with an error pass. */
  readonly errors: boolean;
  /** If present, only requests to the namespaces with these ids pass. */
  readonly namespaceIds?: readonly string[] | undefined;
}

/** The members of a record that filters and positions need. */
export interface RecordSummary {
  readonly time: string;
  readonly type: string;
  readonly seq: number;
  readonly event?: string;
  readonly error?: string;
  readonly auth?: { readonly entity_id?: string; readonly display_name?: string };
  readonly request?: {
    readonly path?: string;
    readonly operation?: string;
    readonly namespace?: { readonly id?: string; readonly path?: string };
  };
}

/** Undefined for a line that a crash left incomplete. */
export function summaryOf(line: Uint8Array): RecordSummary | undefined {
  const record = orUndefined(() => JSON.parse(fromUtf8(line))) as RecordSummary | undefined;
  return typeof record?.seq === "number" ? record : undefined;
}

export function selects(filter: RecordFilter, { type, error = "", auth, request }: RecordSummary): boolean {
  const { path, alsoAt = [], types, operations, client, errors, namespaceIds } = filter;
  return (
    (namespaceIds?.includes(request?.namespace?.id ?? "") ?? true) &&
    [path, ...alsoAt].some((each) => pathMatcher(each)(request?.path ?? "")) &&
    (types.length === 0 || types.includes(type)) &&
    (operations.length === 0 || operations.includes(request?.operation ?? "")) &&
    (client === "" || client === auth?.entity_id || client === auth?.display_name) &&
    (!errors || error !== "" || type === "refused")
  );
}
