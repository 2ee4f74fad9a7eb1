import type { JsonLimits } from "@strongroom/json";
import { LIMITS } from "@strongroom/storage";

/**
 * The limits for documents that were checked before they were stored, and may have grown by patches since. A row's size
 * bounds them.
 */
export const STORED_JSON_LIMITS: JsonLimits = {
  maxBytes: LIMITS.rowBytes,
  maxDepth: 64,
  maxObjectEntries: Number.MAX_SAFE_INTEGER,
  maxArrayElements: Number.MAX_SAFE_INTEGER,
  maxStrings: Number.MAX_SAFE_INTEGER,
  maxValues: Number.MAX_SAFE_INTEGER,
};
