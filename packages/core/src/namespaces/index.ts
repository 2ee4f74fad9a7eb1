/** The names of this folder that `@strongroom/system` uses. */

export { NamespaceNotFoundError, requireAvailable } from "./errors.ts";
export { NamespaceKeys } from "./namespace-keys.ts";
export type { RekeyShare } from "./namespace-rekeys.ts";
export { type NamespaceSealStatus, SEALED } from "./namespace-seals.ts";
export { type NamespaceDetails, NamespaceStore } from "./namespace-store.ts";
export { NamespaceTree } from "./namespace-tree.ts";
export { type Hold, VolatileSecrets } from "./volatile-secrets.ts";
