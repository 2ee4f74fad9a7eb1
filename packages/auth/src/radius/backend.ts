/** The radius auth method: users log in with a password that a RADIUS server verifies. */
import { type Backend, type BackendFactory, defineBackend } from "@strongroom/logical";
import { LOCKOUT_HOOKS, movedPasswordLogin } from "../common/external-password.ts";
import { mappedRoleHooks, mappingPaths } from "../common/mappings.ts";
import { pathConfig } from "./path-config.ts";
import { loginPaths, prepareRenewal, renewLogin } from "./path-login.ts";
import { CONFIG, USERS } from "./rows.ts";

const radius: Backend = defineBackend({
  type: "radius",
  title: "RADIUS",
  users: "external",
  help: 'The "radius" method lets users log in with a password that a RADIUS server verifies.',
  paths: [pathConfig, ...mappingPaths(USERS), ...loginPaths],
  prepareRenewal,
  ...mappedRoleHooks({ users: USERS, config: CONFIG }),
  movedLogin: movedPasswordLogin,
  renewLogin,
  aliasNameOf: (name) => name.toLowerCase(),
  ...LOCKOUT_HOOKS,
});

export const radiusFactory: BackendFactory = { type: "radius", category: "auth", create: () => radius };
