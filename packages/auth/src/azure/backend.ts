/** The azure auth method: managed identities and other principals log in with an access token of Entra ID. */
import { azureRootRotation } from "@strongroom/cloud/engines";
import { PerMount } from "@strongroom/cloud/providers";
import { type Backend, type BackendFactory, defineBackend, scheduledRoot } from "@strongroom/logical";
import { workloadLogin } from "../common/workload-login.ts";
import { admit } from "./admit.ts";
import { FIELDS, identify, type Subject } from "./identify.ts";
import { pathConfig } from "./path-config.ts";
import { pathRole } from "./path-role.ts";
import { type AzureConfig, CONFIG, ROLES } from "./rows.ts";
import { Tenant } from "./tenant.ts";

export const azureAuthFactory: BackendFactory = { type: "azure", category: "auth", create };

function create(): Backend {
  const tenant = new PerMount((config: AzureConfig, mount) => new Tenant(config, mount));
  const login = workloadLogin({
    cloud: "Azure",
    fields: FIELDS,
    roles: ROLES,
    configOf: (storage) => CONFIG.require(storage),
    identify: (attempt, fields) => identify(tenant.of(attempt.config, attempt.mount), attempt, fields),
    admit: (attempt, subject: Subject) => admit(tenant.of(attempt.config, attempt.mount), attempt, subject),
  });
  const rotation = azureRootRotation(CONFIG);
  const root = scheduledRoot(pathConfig, rotation);
  return defineBackend({
    type: "azure",
    title: "Azure",
    help: 'The "azure" method lets managed identities and other principals of Entra ID log in.',
    jobs: [rotation.job, root.job],
    paths: [...root.paths, ROLES.listPath("role", { paged: true }), pathRole, login.path],
    ...login.hooks,
    release: () => tenant.clear(),
  });
}
