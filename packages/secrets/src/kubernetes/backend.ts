/** Tokens of Kubernetes service accounts on demand, with accounts and roles that end with their leases. The API is Vault's. */
import { type Backend, type BackendFactory, defineBackend } from "@strongroom/logical";
import { IRREVOCABLE_JOB, irrevocableHooks } from "../common/irrevocable.ts";
import { RETIRED } from "./config-row.ts";
import { MOVED_OBJECTS, revokeObjects } from "./leased-objects.ts";
import { pathCheck, pathConfig } from "./path-config.ts";
import { pathCreds } from "./path-creds.ts";
import { pathRoleList, pathRoles } from "./path-roles.ts";

export const kubernetesFactory: BackendFactory = {
  type: "kubernetes",
  category: "secret",
  create: (): Backend => kubernetes,
};

const kubernetes: Backend = defineBackend({
  type: "kubernetes",
  title: "Kubernetes tokens",
  help: "This backend creates tokens of Kubernetes service accounts for clients.",
  paths: [pathConfig, pathCheck, pathRoleList, pathRoles, pathCreds],
  importedLeases: MOVED_OBJECTS,
  revoke: revokeObjects,
  irrevocable: irrevocableHooks({ noun: "Kubernetes token", idNoun: "ID", remedy: "create its service account anew" }),
  jobs: [RETIRED.job, IRREVOCABLE_JOB],
});
