/** The parameters and responses of the engine's lists. */
import type { Fields, JsonValue, LogicalResponse } from "@strongroom/logical";

export const PAGE_FIELDS = {
  after: { type: "string", description: "List only the entries after this one.", default: "" },
  limit: { type: "int", description: "The maximum number of entries; 0 for all.", default: 0 },
} as const;

export interface Page {
  readonly after: string;
  readonly limit: number;
}

export function pageOf(fields: Fields<typeof PAGE_FIELDS>): Page {
  const limit = fields.get("limit");
  return { after: fields.get("after"), limit: limit > 0 ? limit : Number.POSITIVE_INFINITY };
}

/** A list with `key_info`. */
export function detailedList(info: ReadonlyMap<string, JsonValue>): LogicalResponse {
  return info.size === 0 ? { kind: "not-found" } : { kind: "data", data: { keys: [...info.keys()], key_info: info } };
}
