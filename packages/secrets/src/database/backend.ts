/**
 * Users of databases, made on demand and removed with their leases, and passwords of existing users, rotated on schedule.
 * The API is that of Vault's database engine.
 */
import { type Backend, type BackendFactory, defineBackend, REPORTS_JOB, scheduledRoot } from "@strongroom/logical";
import { exposureHooks, exposureJob } from "../common/exposures.ts";
import { RETIRED } from "./connection-account.ts";
import { pluginsOfConnections } from "./connection-plugin.ts";
import { Connections, type LoadPlugins } from "./connections.ts";
import { PLUGINS } from "./drivers/index.ts";
import { currentPassword, EXPOSED_PASSWORD } from "./exposed-password.ts";
import { connectionOf, extendUser, MOVED_USERS, renewGrant, revokeUser, usernameOf } from "./leased-user.ts";
import { pathConfig, pathConfigList } from "./path-config.ts";
import { pathCreds } from "./path-creds.ts";
import { pathReload, pathReset } from "./path-reset.ts";
import { pathRoleList, pathRoles } from "./path-roles.ts";
import { rootPassword } from "./path-rotate-root.ts";
import { pathRotateRole, pathStaticCreds } from "./path-static-creds.ts";
import { pathStaticRoleList, pathStaticRoles } from "./path-static-roles.ts";
import { rootRotationJob } from "./root-rotation.ts";
import { staticRoleJob } from "./static-rotation.ts";

/** The engine with only the server's own drivers. */
export const databaseFactory: BackendFactory = databaseFactoryWith(undefined);

export function databaseFactoryWith(loadPlugins: LoadPlugins | undefined): BackendFactory {
  return { type: "database", category: "secret", drivers: PLUGINS, create: () => createBackend(loadPlugins) };
}

function createBackend(loadPlugins: LoadPlugins | undefined): Backend {
  const connections = new Connections(loadPlugins);
  const root = scheduledRoot(pathConfig(connections), rootPassword(connections));
  return defineBackend({
    type: "database",
    title: "Database users",
    help: "This backend creates users of databases for clients, and rotates the passwords of existing users.",
    paths: [
      pathConfigList,
      ...root.paths,
      pathReset,
      pathReload,
      pathRoleList,
      pathRoles,
      pathCreds(connections),
      pathStaticRoleList,
      pathStaticRoles(connections),
      pathStaticCreds,
      pathRotateRole(connections),
    ],
    watchable: {
      family: "database",
      dataPrefix: "static-creds/",
      endpointPrefix: (operation) => (operation === "rotate" ? "rotate-role/" : "static-roles/"),
    },
    importedLeases: MOVED_USERS,
    renew: renewGrant,
    extend: (context, lease) => extendUser(context, lease, connections),
    revoke: (context, lease) => revokeUser(context, lease, connections),
    laneOf: connectionOf,
    usernameOf,
    exposures: exposureHooks(EXPOSED_PASSWORD),
    lastingSessions:
      "open sessions stay on replicas, with many plugins, and for static roles until their next rotation: end them in the database",
    jobs: [
      staticRoleJob(connections),
      rootRotationJob(connections),
      RETIRED.job,
      exposureJob(EXPOSED_PASSWORD),
      REPORTS_JOB,
      root.job,
    ],
    currentVersion: currentPassword,
    pluginsInUse: async (storage) => pluginsOfConnections(storage, await RETIRED.all(storage)),
    release: () => connections.release(),
  });
}
