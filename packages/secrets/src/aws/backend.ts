/** Credentials of AWS: IAM users that end with their leases, temporary keys of STS, and rotated keys. The API is Vault's. */
import { awsRootRotation } from "@strongroom/cloud/engines";
import { type Backend, type BackendFactory, defineBackend, scheduledRoot } from "@strongroom/logical";
import { exposureHooks, exposureJob } from "../common/exposures.ts";
import { configuredGrant } from "../common/lease-row.ts";
import { RETIRED, ROOT } from "./config-rows.ts";
import { MOVED_USERS, revokeUser } from "./iam-user.ts";
import { pathLease, pathRoot } from "./path-config.ts";
import { pathCreds, pathSts } from "./path-creds.ts";
import { pathRoleList, pathRoles } from "./path-roles.ts";
import { staticRoleJob } from "./static/key-rotation.ts";
import { EXPOSED_KEY, pathRotateRole, pathStaticCreds } from "./static/path-creds.ts";
import { pathStaticRoleList, pathStaticRoles } from "./static/path-roles.ts";
import { keysLeftBehind } from "./static/role-row.ts";

export const awsFactory: BackendFactory = { type: "aws", category: "secret", create: (): Backend => aws };

const rotation = awsRootRotation(ROOT);
const root = scheduledRoot(pathRoot, rotation);

const aws: Backend = defineBackend({
  type: "aws",
  title: "AWS credentials",
  help: "This backend creates access keys of AWS for clients, and rotates those of existing users.",
  paths: [
    ...root.paths,
    pathLease,
    pathRoleList,
    pathRoles,
    pathCreds,
    pathSts,
    pathStaticRoleList,
    pathStaticRoles,
    pathStaticCreds,
    pathRotateRole,
  ],
  importedLeases: MOVED_USERS,
  renew: configuredGrant,
  revoke: revokeUser,
  jobs: [rotation.job, RETIRED.job, root.job, staticRoleJob, exposureJob(EXPOSED_KEY)],
  exposures: exposureHooks(EXPOSED_KEY),
  leftBehind: keysLeftBehind,
});
