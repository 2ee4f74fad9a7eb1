/** Reads JSON as slices of its own bytes, so that numbers and the order of keys stay as they were written. */
export { canonicalText, membersOf } from "./canonical-text.ts";
export { JsonDocument, type JsonKind, type JsonMember, JsonNode } from "./document.ts";
export { encodedLength, encodeJson } from "./encode.ts";
export { JsonError } from "./errors.ts";
export { DEFAULT_JSON_LIMITS, type JsonLimits, UNAUTHENTICATED_JSON_LIMITS } from "./limits.ts";
export { mergePatch } from "./merge-patch.ts";
export { JsonScanner, parseJson, scanJson } from "./scanner.ts";
export { isArray, isMembers, type JsonValue, RawJson } from "./value.ts";
