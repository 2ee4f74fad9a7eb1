/** The kubernetes auth method: pods log in with the tokens of their service accounts. */
import { type Backend, type BackendFactory, defineBackend } from "@strongroom/logical";
import { roleHooks } from "../common/login-roles.ts";
import { APPLICATION_LOGINS } from "./application-logins.ts";
import { pathConfig } from "./path-config.ts";
import { pathLogin, RENEWAL_HOOKS } from "./path-login.ts";
import { pathRole, pathRoleList } from "./path-role.ts";
import { ROLES } from "./role-row.ts";

const kubernetes: Backend = defineBackend({
  type: "kubernetes",
  title: "Kubernetes",
  help: 'The "kubernetes" method lets pods log in with the tokens of their service accounts.',
  paths: [pathConfig, pathRoleList, pathRole, pathLogin],
  ...RENEWAL_HOOKS,
  ...roleHooks(ROLES, "role/", ({ metadata }) => metadata.get("role")),
  applicationLogins: APPLICATION_LOGINS,
  roleOfLogin: (_storage, body) => body.get("role")?.asString()?.toLowerCase(),
});

export const kubernetesAuthFactory: BackendFactory = { type: "kubernetes", category: "auth", create: () => kubernetes };
