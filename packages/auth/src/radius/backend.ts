/** The radius auth method: users log in with a password that a RADIUS server verifies. */
import { type Backend, type BackendFactory, defineBackend } from "@strongroom/logical";
import { mappedRoleHooks, mappingPaths } from "../common/mappings.ts";
import { pathConfig } from "./path-config.ts";
import { login, loginPaths } from "./path-login.ts";
import { CONFIG, USERS } from "./rows.ts";

const radius: Backend = defineBackend({
  type: "radius",
  title: "RADIUS",
  users: "external",
  help: 'The "radius" method lets users log in with a password that a RADIUS server verifies.',
  paths: [pathConfig, ...mappingPaths(USERS), ...loginPaths],
  ...mappedRoleHooks({ users: USERS, config: CONFIG }),
  aliasNameOf: (name) => name.toLowerCase(),
  ...login.hooks,
});

export const radiusFactory: BackendFactory = { type: "radius", category: "auth", create: () => radius };
