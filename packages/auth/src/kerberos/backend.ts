/** The kerberos auth method: a ticket proves the user's name, and a directory has the user's groups. */
import { type Backend, type BackendFactory, defineBackend, noEffect, readBack } from "@strongroom/logical";
import { mappedRoleHooks, mappingPaths } from "../common/mappings.ts";
import { pathLdapConfig } from "../ldap/path-config.ts";
import { pathConfig } from "./path-config.ts";
import { pathLogin } from "./path-login.ts";
import { REPLAY_EXPIRY } from "./replay-cache.ts";
import { GROUPS, LDAP_CONFIG } from "./rows.ts";

const ldapConfig = pathLdapConfig(LDAP_CONFIG);
const ROTATION_FIELDS = readBack({ schema: noEffect("string", "The method does not rotate bindpass.", "openldap") });

const kerberos: Backend = defineBackend({
  type: "kerberos",
  title: "Kerberos",
  users: "external",
  help: 'The "kerberos" method lets users and services log in with a Kerberos ticket.',
  paths: [
    pathConfig,
    { ...ldapConfig, fields: { ...ldapConfig.fields, ...ROTATION_FIELDS } },
    ...mappingPaths(GROUPS),
    pathLogin,
  ],
  ...mappedRoleHooks({ groups: GROUPS, config: LDAP_CONFIG }),
  aliasNameOf: (name) => name.toLowerCase(),
  jobs: [REPLAY_EXPIRY],
});

export const kerberosFactory: BackendFactory = { type: "kerberos", category: "auth", create: () => kerberos };
