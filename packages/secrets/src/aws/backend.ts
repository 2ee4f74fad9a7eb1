/** Credentials of AWS on demand: IAM users that end with their leases, and temporary keys of STS. The API is Vault's. */
import { pathRotateRoot, rotationRecovery } from "@strongroom/cloud/engines";
import { type Backend, type BackendFactory, defineBackend } from "@strongroom/logical";
import { CONNECTION_ROWS, RETIRED } from "./config-rows.ts";
import { renewUser, revokeUser } from "./iam-user.ts";
import { pathLease, pathRoot } from "./path-config.ts";
import { pathCreds, pathSts } from "./path-creds.ts";
import { pathRoleList, pathRoles } from "./path-roles.ts";

export const awsFactory: BackendFactory = { type: "aws", category: "secret", create: (): Backend => aws };

const aws: Backend = defineBackend({
  type: "aws",
  title: "AWS credentials",
  help: "This backend creates access keys of AWS for clients.",
  paths: [
    pathRoot,
    pathRotateRoot(CONNECTION_ROWS, pathRoot.pattern),
    pathLease,
    pathRoleList,
    pathRoles,
    pathCreds,
    pathSts,
  ],
  renew: renewUser,
  revoke: revokeUser,
  jobs: [rotationRecovery(CONNECTION_ROWS, "config/root"), RETIRED.job],
});
