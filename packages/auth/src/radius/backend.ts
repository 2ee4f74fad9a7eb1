/** The radius auth method: users log in with a password that a RADIUS server verifies. */
import { type Backend, type BackendFactory, defineBackend } from "@strongroom/logical";
import { LOCKOUT_HOOKS } from "../common/external-password.ts";
import { loginRole } from "../common/login-roles.ts";
import { mappedRoles, mappingPaths } from "../common/mappings.ts";
import { pathConfig } from "./path-config.ts";
import { loginPaths, prepareRenewal, renewLogin } from "./path-login.ts";
import { CONFIG, USERS } from "./rows.ts";

const radius: Backend = defineBackend({
  type: "radius",
  help: 'The "radius" method lets users log in with a password that a RADIUS server verifies.',
  paths: [pathConfig, ...mappingPaths(USERS), ...loginPaths],
  prepareRenewal,
  async loginRoles(storage) {
    const config = CONFIG.read(storage);
    if (config === undefined) return [];
    return [
      loginRole("config", config.token, config.unregisteredPolicies),
      ...(await mappedRoles(storage, USERS, config.token)),
    ];
  },
  renewLogin,
  aliasNameOf: (name) => name.toLowerCase(),
  ...LOCKOUT_HOOKS,
});

export const radiusFactory: BackendFactory = { type: "radius", category: "auth", create: () => radius };
