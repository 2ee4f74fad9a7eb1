/** The aws auth method: IAM users and roles log in with a signed request, which STS verifies. */
import { awsRootRotation } from "@strongroom/cloud/engines";
import {
  type Backend,
  type BackendFactory,
  defineBackend,
  type LogicalStorage,
  type PastLogin,
  scheduledRoot,
} from "@strongroom/logical";
import { roleHooks } from "../common/login-roles.ts";
import { pathRoleId } from "../common/path-role-id.ts";
import { CLIENT } from "./client-row.ts";
import { pathConfigClient } from "./path-config-client.ts";
import { pathConfigIdentity } from "./path-config-identity.ts";
import { pathConfigSts, pathConfigStsList } from "./path-config-sts.ts";
import { pathLogin, RENEWAL_HOOKS } from "./path-login.ts";
import { pathRole, pathRoleLists } from "./path-role.ts";
import { ROLES } from "./role-row.ts";

const rotation = awsRootRotation(CLIENT);
const root = scheduledRoot(pathConfigClient, rotation);

const aws: Backend = defineBackend({
  type: "aws",
  title: "AWS",
  help: 'The "aws" method lets IAM users and roles log in with their credentials of AWS.',
  paths: [
    ...root.paths,
    pathConfigIdentity,
    pathConfigStsList,
    pathConfigSts,
    ...pathRoleLists,
    pathRole,
    pathRoleId(ROLES, "roleId", "role/:role"),
    pathLogin,
  ],
  missing: [
    {
      paths: [
        "config/certificate",
        "config/certificates",
        "config/tidy",
        "identity-accesslist",
        "identity-whitelist",
        "role/+/tag",
        "roletag-blacklist",
        "roletag-denylist",
        "tidy",
      ],
      feature: "EC2 logins, with their certificates, access lists and role tags",
      instead: "An instance logs in with the IAM role of its profile.",
    },
  ],
  ...roleHooks(ROLES, "role/", roleNameOf),
  ...RENEWAL_HOOKS,
  roleOfLogin: (_storage, body) => body.get("role")?.asString()?.toLowerCase(),
  jobs: [rotation.job, root.job],
});

export const awsAuthFactory: BackendFactory = { type: "aws", category: "auth", create: () => aws };

/** A batch token knows only the id of its role. The id of a deleted role names none. */
async function roleNameOf({ role, metadata }: PastLogin, storage: LogicalStorage): Promise<string | undefined> {
  return (
    role ??
    (await ROLES.all(storage)).find(([, { roleId }]) => roleId === metadata.get("role_id"))?.[0] ??
    metadata.get("role_id")
  );
}
