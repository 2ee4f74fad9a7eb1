/** The helpers and internals that the tests under `test/` use. */
export { DEFAULT_LOCKOUT, Lockout, lockedNames, unlock } from "@strongroom/logical/lockout";
export { roleHooks } from "../common/login-roles.ts";
export { givenHash, PASSWORD_FIELD, passwordOf } from "../common/password-field.ts";
export {
  changedSettings,
  DEFAULT_TOKEN_SETTINGS,
  grantOf,
  loginSettings,
  settingsBody,
  TOKEN_FIELDS,
  type TokenSettings,
  withSamePolicies,
} from "../common/token-settings.ts";
export { CONFIG_FIELDS } from "../jwt/config-row.ts";
export { graphUrl } from "../jwt/oidc/entra-groups.ts";
export { Provider } from "../jwt/provider.ts";
