/** Service principals of Azure and their passwords, which end with their leases. The API is that of Vault's engine. */
import { AzureAssignments, AzureDirectory, azureRootRotation } from "@strongroom/cloud/engines";
import { type AzureAccess, azureApi, PerMount } from "@strongroom/cloud/providers";
import { type Backend, type BackendFactory, defineBackend, scheduledRoot } from "@strongroom/logical";
import { CONFIG, type Connect, RETIRED } from "./config-row.ts";
import { pathConfig } from "./path-config.ts";
import { MOVED_CREDENTIALS, pathCreds, renewCredential, revokeCredential } from "./path-creds.ts";
import { pathImport, pathRoles } from "./path-roles.ts";
import { persistedObjects } from "./principals.ts";
import { ROLES } from "./role-row.ts";

export const azureFactory: BackendFactory = { type: "azure", category: "secret", create };

function create(): Backend {
  const apis = new PerMount((access: AzureAccess, mount) => ({
    graph: azureApi(access, mount, "graph"),
    management: azureApi(access, mount, "management"),
  }));
  const connect: Connect = (access, work) => {
    const { graph, management } = apis.of(access, work.mount);
    return {
      directory: new AzureDirectory(graph, access, work),
      assignments: new AzureAssignments(management, access, work),
    };
  };
  const [rotation, persisted] = [azureRootRotation(CONFIG), persistedObjects(connect)];
  const root = scheduledRoot(pathConfig, rotation);
  return defineBackend({
    type: "azure",
    title: "Azure credentials",
    help: "This backend creates service principals of Azure, and passwords of existing ones, for clients.",
    paths: [
      ...root.paths,
      ROLES.listPath("roles"),
      pathRoles(persisted, connect),
      pathImport(persisted),
      pathCreds(connect),
    ],
    importedLeases: MOVED_CREDENTIALS,
    renew: renewCredential,
    revoke: (context, lease) => revokeCredential(context, lease, connect),
    jobs: [rotation.job, persisted.job, RETIRED.job, root.job],
    leftBehind: (storage, limit) => persisted.names(storage, limit),
    release: () => apis.clear(),
  });
}
