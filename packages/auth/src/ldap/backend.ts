/** The ldap auth method: users log in with their password in a directory, whose groups give them policies. */
import { type Backend, type BackendFactory, defineBackend, scheduledRoot } from "@strongroom/logical";
import { mappedRoleHooks, mappingPaths } from "../common/mappings.ts";
import { pathLdapConfig } from "./path-config.ts";
import { login, pathLogin } from "./path-login.ts";
import { ROTATION_RECOVERY, ROTATION_SETTINGS, SEARCH_ACCOUNT } from "./root-rotation.ts";
import { CONFIG, GROUPS, USERS } from "./rows.ts";

const root = scheduledRoot(pathLdapConfig(CONFIG, ROTATION_SETTINGS), SEARCH_ACCOUNT);

const ldap: Backend = defineBackend({
  type: "ldap",
  title: "LDAP",
  users: "external",
  help: 'The "ldap" method lets users log in with their password in an LDAP directory.',
  paths: [...root.paths, ...mappingPaths(USERS), ...mappingPaths(GROUPS), pathLogin],
  aliasCase: (storage) => (USERS.isCaseSensitive(storage) ? "significant" : "ignored"),
  ...mappedRoleHooks({ users: USERS, groups: GROUPS, config: CONFIG }),
  jobs: [ROTATION_RECOVERY, root.job],
  ...login.hooks,
});

export const ldapAuthFactory: BackendFactory = { type: "ldap", category: "auth", create: () => ldap };
