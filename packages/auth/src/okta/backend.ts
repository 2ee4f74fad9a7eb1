/** The okta auth method: users log in with a password and a second factor that Okta verifies. */
import { type Backend, type BackendFactory, defineBackend } from "@strongroom/logical";
import { mappedRoleHooks, mappingPaths } from "../common/mappings.ts";
import { Okta } from "./okta.ts";
import { pathConfig } from "./path-config.ts";
import { oktaLogin, pathLogin, pathVerify } from "./path-login.ts";
import { CONFIG, GROUPS, USERS } from "./rows.ts";

export const oktaFactory: BackendFactory = { type: "okta", category: "auth", create };

function create(): Backend {
  const okta = new Okta();
  const login = oktaLogin(okta);
  return defineBackend({
    type: "okta",
    title: "Okta",
    users: "external",
    help: 'The "okta" method lets users log in with a password and a second factor that Okta verifies.',
    paths: [pathConfig, ...mappingPaths(USERS), ...mappingPaths(GROUPS), pathLogin(okta, login), pathVerify(okta)],
    ...login.hooks,
    ...mappedRoleHooks({ users: USERS, groups: GROUPS, config: CONFIG }),
    aliasCase: () => "ignored",
  });
}
