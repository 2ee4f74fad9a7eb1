/** Limits for the JSON of a body. The scanner checks each one before it allocates anything of that size. */
export interface JsonLimits {
  readonly maxBytes: number;
  /** Containers open at once. A lone `{}` has depth 1. */
  readonly maxDepth: number;
  readonly maxObjectEntries: number;
  readonly maxArrayElements: number;
  /** Keys and string values together. */
  readonly maxStrings: number;
  /** Values of every kind, containers included, keys not. */
  readonly maxValues: number;
}

/** The limits for clients with a valid token. */
export const DEFAULT_JSON_LIMITS: JsonLimits = {
  maxBytes: 32 * 1024 * 1024,
  maxDepth: 64,
  maxObjectEntries: 10_000,
  maxArrayElements: 10_000,
  maxStrings: 100_000,
  maxValues: 200_000,
};

/** The limits for endpoints without authentication. */
export const UNAUTHENTICATED_JSON_LIMITS: JsonLimits = { ...DEFAULT_JSON_LIMITS, maxBytes: 64 * 1024, maxDepth: 8 };
