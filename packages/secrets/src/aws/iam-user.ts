/** IAM users with one access key, which live as long as their leases. */
import { type AwsConnection, type Iam, ignoreMissing, keysOf } from "@strongroom/cloud/aws";
import { awaitAccessKey, changeIam, connectionFor, whenAccepted } from "@strongroom/cloud/engines";
import {
  boundedWait,
  type EffectResponse,
  type HeldLease,
  type ImportedLeaseHooks,
  type PrepareContext,
  type RequestContext,
} from "@strongroom/logical";
import { configuredGrant } from "../common/lease-row.ts";
import { RETIRED } from "./config-rows.ts";
import { type RoleRow, tagList } from "./role-row.ts";

interface NewUser {
  readonly connection: AwsConnection;
  readonly role: RoleRow;
  readonly roleName: string;
  readonly username: string;
}

/** If a step after the first fails, the leader revokes the lease, which deletes the incomplete user. */
export function userEffect(request: RequestContext, user: NewUser): EffectResponse {
  const { connection, role, username } = user;
  return {
    kind: "effect",
    lease: configuredGrant(request, { internal: { username, ...RETIRED.markOf(connection) } }),
    run: async (context) => {
      const { signal } = boundedWait(context.signal);
      const settings = {
        UserName: username,
        Path: role.user_path || "/",
        PermissionsBoundary: role.permissions_boundary_arn || undefined,
        Tags: tagList(role.iam_tags),
      };
      await changeIam(connection, signal, (iam) => iam.createUser(settings)).orRevoked();
      const { AccessKey: key } = await changeIam(connection, signal, async (iam) => {
        await grantPermissions(iam, user);
        return iam.createAccessKey({ UserName: username });
      }).orUndone();
      const { accessKey, secretKey } = keysOf(key);
      const data = { access_key: accessKey, secret_key: secretKey, security_token: null, session_token: null };
      return whenAccepted(context, data, (work) => awaitAccessKey(work, { ...connection, accessKey, secretKey }, 0));
    },
  };
}

export const MOVED_USERS: ImportedLeaseHooks = {
  add: (_context, { data }) => (data.flag("is_sts") ? {} : { username: data.required("username") }),
};

/** The lease of a session names no user, and AWS cannot revoke a session. */
export async function revokeUser({ storage, mount, signal }: PrepareContext, lease: HeldLease): Promise<void> {
  const { username } = lease.internal;
  if (typeof username !== "string") return;
  await RETIRED.revoke(storage, lease, (connection) =>
    changeIam(connectionFor(mount, connection), signal, (iam) => deleteUser(iam, username)).orRepeated(),
  );
}

async function grantPermissions(iam: Iam, { role, roleName, username: UserName }: NewUser): Promise<void> {
  for (const PolicyArn of role.policy_arns) await iam.attachUserPolicy({ UserName, PolicyArn });
  if (role.policy_document !== "")
    await iam.putUserPolicy({ UserName, PolicyName: roleName, PolicyDocument: role.policy_document });
  for (const GroupName of role.iam_groups) await iam.addUserToGroup({ UserName, GroupName });
}

/**
 * IAM deletes only a user without keys, policies and groups. The keys go first, which ends the access. If a list has a
 * second page, the last call fails and the next attempt continues. Returns false if there is no such user.
 */
async function deleteUser(iam: Iam, UserName: string): Promise<boolean> {
  const keys = await ignoreMissing(iam.listAccessKeys({ UserName }));
  // A read may not show a new user yet. The deletion tells, and fails for a user that still has a key.
  if (keys === undefined) return (await ignoreMissing(iam.deleteUser({ UserName }))) !== undefined;
  for (const { AccessKeyId } of keys.AccessKeyMetadata ?? [])
    await ignoreMissing(iam.deleteAccessKey({ UserName, AccessKeyId }));
  const { AttachedPolicies = [] } = await iam.listAttachedUserPolicies({ UserName });
  for (const { PolicyArn } of AttachedPolicies) await ignoreMissing(iam.detachUserPolicy({ UserName, PolicyArn }));
  const { PolicyNames = [] } = await iam.listUserPolicies({ UserName });
  for (const PolicyName of PolicyNames) await ignoreMissing(iam.deleteUserPolicy({ UserName, PolicyName }));
  const { Groups = [] } = await iam.listGroupsForUser({ UserName });
  for (const { GroupName } of Groups) await ignoreMissing(iam.removeUserFromGroup({ UserName, GroupName }));
  await ignoreMissing(iam.deleteUser({ UserName }));
  return true;
}
