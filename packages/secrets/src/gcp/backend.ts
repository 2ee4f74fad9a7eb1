/** Access tokens and keys of Google Cloud's service accounts. The API is that of Vault's engine. */

import { GoogleAccounts, GooglePolicies, googleRootRotation } from "@strongroom/cloud/engines";
import { googleApi, PerMount } from "@strongroom/cloud/providers";
import { type Backend, type BackendFactory, defineBackend, scheduledRoot } from "@strongroom/logical";
import { accountObjects } from "./account-objects.ts";
import { ROLESETS, STATIC_ACCOUNTS } from "./account-rows.ts";
import { CONFIG, type Connect, RETIRED } from "./config-row.ts";
import { pathConfig } from "./path-config.ts";
import { impersonationPaths } from "./path-impersonated-accounts.ts";
import { pathImport } from "./path-import.ts";
import { keyPaths, MOVED_KEYS, renewKey, revokeKey } from "./path-keys.ts";
import { rolesetPaths } from "./path-rolesets.ts";
import { staticAccountPaths } from "./path-static-accounts.ts";
import { tokenPaths } from "./path-tokens.ts";

export const gcpFactory: BackendFactory = { type: "gcp", category: "secret", create };

function create(): Backend {
  const apis = new PerMount(googleApi);
  const connect: Connect = ({ credentials, custom_endpoint }, work) => {
    const access = { credentials, custom_endpoint };
    const api = apis.of(access, work.mount);
    return { accounts: new GoogleAccounts(api, access, work), policies: new GooglePolicies(api, access, work) };
  };
  const rotation = googleRootRotation(CONFIG);
  const root = scheduledRoot(pathConfig, rotation);
  const [rolesets, staticAccounts] = [accountObjects(ROLESETS, connect), accountObjects(STATIC_ACCOUNTS, connect)];
  return defineBackend({
    type: "gcp",
    title: "Google Cloud credentials",
    help: "This backend creates access tokens and keys of Google Cloud's service accounts for clients.",
    paths: [
      ...root.paths,
      ...impersonationPaths(connect),
      ...staticAccountPaths(staticAccounts, connect),
      ...rolesetPaths(rolesets, connect),
      pathImport("roleset", rolesets),
      pathImport("static-account", staticAccounts),
      ...tokenPaths(connect),
      ...keyPaths(connect),
    ],
    importedLeases: MOVED_KEYS,
    renew: renewKey,
    revoke: (context, lease) => revokeKey(context, lease, connect),
    jobs: [rotation.job, rolesets.job, staticAccounts.job, RETIRED.job, root.job],
    leftBehind: async (storage, limit) => [
      ...(await rolesets.names(storage, limit)),
      ...(await staticAccounts.names(storage, limit)),
    ],
    release: () => apis.clear(),
  });
}
