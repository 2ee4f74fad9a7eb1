/** Reads JSON as slices of its own bytes, so that numbers and the order of keys stay as they were written. */
export type { JsonKind, JsonMember } from "./document.ts";
export { JsonDocument, JsonNode } from "./document.ts";
export { encodedLength, encodeJson } from "./encode.ts";
export { JsonError } from "./errors.ts";
export type { JsonLimits } from "./limits.ts";
export { DEFAULT_JSON_LIMITS, UNAUTHENTICATED_JSON_LIMITS } from "./limits.ts";
export { mergePatch } from "./merge-patch.ts";
export { JsonScanner, parseJson, scanJson } from "./scanner.ts";
export type { JsonValue } from "./value.ts";
export { isArray, isMembers, RawJson } from "./value.ts";
