/** The kerberos auth method: a ticket proves the user's name, and a directory has the user's groups. */
import { type Backend, type BackendFactory, defineBackend } from "@strongroom/logical";
import { loginRole } from "../common/login-roles.ts";
import { mappedRoles, mappingPaths } from "../common/mappings.ts";
import { pathLdapConfig } from "../ldap/path-config.ts";
import { pathConfig } from "./path-config.ts";
import { pathLogin } from "./path-login.ts";
import { REPLAY_EXPIRY } from "./replay-cache.ts";
import { GROUPS, LDAP_CONFIG } from "./rows.ts";

const kerberos: Backend = defineBackend({
  type: "kerberos",
  help: 'The "kerberos" method lets users and services log in with a Kerberos ticket.',
  paths: [pathConfig, pathLdapConfig(LDAP_CONFIG), ...mappingPaths(GROUPS), pathLogin],
  async loginRoles(storage) {
    const token = LDAP_CONFIG.read(storage)?.token;
    return token === undefined ? [] : [loginRole("config/ldap", token), ...(await mappedRoles(storage, GROUPS, token))];
  },
  aliasNameOf: (name) => name.toLowerCase(),
  jobs: [REPLAY_EXPIRY],
});

export const kerberosFactory: BackendFactory = { type: "kerberos", category: "auth", create: () => kerberos };
