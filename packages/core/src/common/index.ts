/** The names of this folder that `@strongroom/system` uses. */

export { randomBase62, randomUuid } from "./base62.ts";
export { MOUNTS_EPOCH } from "./epochs.ts";
export { firstRows } from "./first-rows.ts";
export { GapRows, type StoredGap } from "./gap-rows.ts";
export { findImport, finishedImports, type ImportRow, importHere, stateOfImport, writeImport } from "./import-row.ts";
export {
  enclosingOwner,
  enterNamespace,
  inNamespace,
  inNamespaceAsync,
  isBehindSeal,
  isOpen,
  isSealable,
  isWithin,
  lockedBy,
  type Namespace,
  namespaceOf,
  type Owned,
  outermost,
  ownedBy,
  ownerId,
  ROOT_NAMESPACE,
  type SealableNamespace,
} from "./namespace.ts";
export { folderPages } from "./pages.ts";
export {
  findPlugin,
  listPlugins,
  readPlugin,
  type StoredPlugin,
  type StoredVersion,
  writePlugin,
} from "./plugin-rows.ts";
export { canonicalVersion, isBuiltInVersion } from "./plugin-version.ts";
export { readLocally } from "./read-locally.ts";
export {
  findRehearsal,
  isRehearsed,
  noteOffboarding,
  REHEARSAL_GAP,
  type Rehearsal,
  writeRehearsal,
} from "./rehearsal-row.ts";
export { base64Json, hexJson, textJson } from "./secret-json.ts";
export { StateCache } from "./state-cache.ts";
export { type BarrierViews, SYSTEM_SCOPE, scopeOf, scopesOf } from "./system-scope.ts";
export { calculateTtl, leastOf, secondsLeft } from "./ttl.ts";
