/** The helpers and internals that the tests under `test/` use. */
export { DEFAULT_LOCKOUT } from "../common/lockout.ts";
export { CONFIG_FIELDS } from "../jwt/config-row.ts";
export { graphUrl } from "../jwt/oidc/entra-groups.ts";
export { Provider } from "../jwt/provider.ts";
