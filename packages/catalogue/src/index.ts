/**
 * What the server's backends declare, as data for its clients. `npm run generate reference` writes it, so that no client
 * keeps a list about engines or auth methods.
 */
export {
  hasValue,
  isOpen,
  type Mend,
  matches,
  type NewValue,
  type OpenSetting,
  objectPaths,
  rulesOf,
} from "@strongroom/logical/open-setting";
export type { BackendEntry, Catalogue, RouteEntry } from "./entries.ts";
export { backendOf, isVaultDefault, routeOf } from "./find.ts";
export { CATALOGUE } from "./gen/catalogue.ts";
export { LOCKOUT_TYPES } from "./gen/lockout-types.ts";
export { TASKS } from "./gen/tasks.ts";
export { OIDC_PROVIDERS, OIDC_TRIAL, type OidcProvider } from "./oidc-providers.ts";
