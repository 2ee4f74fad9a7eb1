/** The JWT auth method, also mounted as `oidc`: logins with a signed token, or in a browser at an OIDC provider. */

import { PerMount } from "@strongroom/cloud/providers";
import { type Backend, type BackendFactory, defineBackend, type LoginRole } from "@strongroom/logical";
import { movedRoleLogin, type RoleHooks, renewedBy, roleHooks } from "../common/login-roles.ts";
import type { TokenSettings } from "../common/token-settings.ts";
import { aliasCaseOf } from "./alias-case.ts";
import { APPLICATION_LOGINS } from "./application-logins.ts";
import { pathCelLogin } from "./cel/path-login.ts";
import { CEL_ROLES, pathCelRole } from "./cel/path-role.ts";
import { CONFIG, type JwtConfig } from "./config-row.ts";
import { createStateKey } from "./oidc/login-state.ts";
import { OUTCOME_EXPIRY } from "./oidc/outcome-row.ts";
import { pathAuthUrl } from "./oidc/path-auth-url.ts";
import { pathCallback } from "./oidc/path-callback.ts";
import { pathPoll } from "./oidc/path-poll.ts";
import { pathConfig } from "./path-config.ts";
import { pathLogin } from "./path-login.ts";
import { pathRole } from "./path-role.ts";
import { Provider } from "./provider.ts";
import { ROLES } from "./role-row.ts";

export const jwtFactory: BackendFactory = { type: "jwt", category: "auth", create };
export const oidcFactory: BackendFactory = { type: "oidc", category: "auth", create };

const CEL_FOLDER = "cel/role/";
const PLAIN_HOOKS = roleHooks(
  ROLES,
  "role/",
  ({ metadata }) => metadata.get("role"),
  (role) => (role.token_policies_template_claims ? { computesPolicies: true } : {}),
);

const ROLE_HOOKS: RoleHooks = {
  async loginRoles(storage) {
    const programs = (await CEL_ROLES.all(storage)).map(([name]) => celRole(CEL_FOLDER + name));
    return [...(await PLAIN_HOOKS.loginRoles(storage)), ...programs];
  },
  loginRole: (storage, path) =>
    path.startsWith(CEL_FOLDER)
      ? CEL_ROLES.read(storage, path.slice(CEL_FOLDER.length)) && celRole(path)
      : PLAIN_HOOKS.loginRole(storage, path),
  // A program chooses the metadata of its tokens, so the role of a batch token is unknown.
  async rolesOfLogin(storage, login) {
    if (!login.path.startsWith("cel/")) return PLAIN_HOOKS.rolesOfLogin(storage, login);
    return login.role === undefined ? [] : [CEL_FOLDER + login.role];
  },
};

function create({ type }: { readonly type: string }): Backend {
  const providers = new PerMount((config: JwtConfig, mount) => new Provider(config, { mount }));
  return defineBackend({
    type,
    title: type === "oidc" ? "OpenID Connect" : "JSON Web Tokens",
    help: `The "${type}" method lets clients log in with a JSON Web Token, and users at an OpenID Connect provider.`,
    paths: [
      pathConfig(providers),
      ROLES.listPath("role", { paged: true }),
      pathRole,
      pathLogin(providers),
      pathAuthUrl(providers),
      pathCallback(providers),
      pathPoll(providers),
      CEL_ROLES.listPath("cel/role", { paged: true }),
      pathCelRole,
      pathCelLogin(providers),
    ],
    initialize: createStateKey,
    ...ROLE_HOOKS,
    applicationLogins: APPLICATION_LOGINS,
    importedLogin(_storage, { data }) {
      const role = data.text("role").toLowerCase();
      return movedRoleLogin("role/", role, () => ({ role }));
    },
    renewLogin({ storage }, login) {
      const name = login.internal["role"] as string;
      // The token of a CEL role keeps the settings that its program chose, because the claims are gone.
      const chosen = login.internal["celToken"] as TokenSettings | undefined;
      const token = chosen === undefined ? ROLES.read(storage, name)?.token : CEL_ROLES.read(storage, name) && chosen;
      return renewedBy(name, token, login);
    },
    aliasCase: aliasCaseOf,
    roleOfLogin: (storage, body) => {
      const given = body.get("role");
      return ((given?.asString() ?? given?.asNumberText()) || CONFIG.read(storage)?.default_role)?.toLowerCase();
    },
    jobs: [OUTCOME_EXPIRY],
    release: () => providers.clear(),
  });
}

function celRole(path: string): LoginRole {
  return { path, policies: [], noDefaultPolicy: false, computesPolicies: true };
}
