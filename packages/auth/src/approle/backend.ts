/** The AppRole auth method: machines log in with a role's id and a secret id. */

import { type Backend, type BackendFactory, defineBackend, type RequestContext, refused } from "@strongroom/logical";
import { bridged } from "@strongroom/logical/bridge";
import { lockedNames, unlock } from "@strongroom/logical/lockout";
import { movedRoleLogin, renewedBy, roleHooks } from "../common/login-roles.ts";
import { APPLICATION_LOGINS } from "./application-logins.ts";
import { APPROLE_BRIDGE } from "./bridge.ts";
import { isDestroyed } from "./destroyed-row.ts";
import { IMPORTED_SECRET_IDS, REHEARSED_SECRET_IDS } from "./imported-secret-ids.ts";
import { SECRET_IDS } from "./issued-secret-ids.ts";
import { pathLogin } from "./path-login.ts";
import { pathRole, pathRoleId, pathRoleList } from "./path-role.ts";
import { pathLocalSecretIds, rolesSettings } from "./path-role-setting.ts";
import { pathCustomSecretId, pathSecretId } from "./path-secret-id.ts";
import { secretIdPaths } from "./path-secret-id-lookup.ts";
import { pathTidy } from "./path-tidy.ts";
import { findRole, ROLES } from "./role-row.ts";
import { createHmacKey } from "./secret-id-row.ts";

const approle: Backend = defineBackend({
  type: "approle",
  title: "AppRole",
  aliasShownAs: { folder: "role/", key: "role_name" },
  help: 'The "approle" method lets machines log in with a role ID and a secret ID.',
  paths: [
    pathLogin,
    pathRoleList,
    pathRole,
    pathRoleId,
    ...rolesSettings,
    pathLocalSecretIds,
    pathSecretId,
    pathCustomSecretId,
    ...secretIdPaths,
    pathTidy,
  ],
  initialize: createHmacKey,
  ...roleHooks(
    ROLES,
    "role/",
    ({ metadata }) => metadata.get("role_name"),
    ({ roleId, number }, name) => ({
      generation: number,
      alias: { name: roleId, metadata: new Map([["role_name", name]]) },
    }),
  ),
  ...bridged(APPROLE_BRIDGE),
  applicationLogins: APPLICATION_LOGINS,
  credentials: SECRET_IDS,
  importedSecretIds: IMPORTED_SECRET_IDS,
  rehearsal: REHEARSED_SECRET_IDS,
  importedLogin(storage, { data, metadata }) {
    const name = (data.text("role_name") || (metadata.get("role_name") ?? "")).toLowerCase();
    return movedRoleLogin("role/", name, () => ({ name, number: ROLES.read(storage, name)?.number ?? "" }));
  },
  renewLogin({ storage }, login) {
    const name = login.internal["name"] as string;
    const role = ROLES.read(storage, name);
    if (role !== undefined && login.credential !== undefined && isDestroyed(storage, role, login.credential)) {
      throw refused("the token's secret ID was destroyed, so it cannot be renewed: log in with another one");
    }
    // Another role may have its name now.
    return renewedBy(name, role?.number === login.internal["number"] ? role?.token : undefined, login, role?.roleId);
  },
  roleOfLogin: (storage, body) => findRole(storage, body.get("role_id")?.asString()?.trim() ?? "")?.name,
  lockedNames: lockedRoleIds,
  unlock: unlockRole,
});

export const approleFactory: BackendFactory = { type: "approle", category: "auth", create: () => approle };

/** Lists roles by their ids, as at a login; failures are stored under the role's name. */
async function lockedRoleIds(context: RequestContext): Promise<readonly string[]> {
  const names = await lockedNames(context);
  return names.map((name) => ROLES.read(context.storage, name)?.roleId ?? name).sort();
}

/** Accepts the role's id or its name. */
function unlockRole({ storage }: RequestContext, identifier: string): void {
  unlock(storage, findRole(storage, identifier)?.name ?? identifier);
}
