/** IAM users and roles: their ARNs, and what only IAM knows about them. */
import { type AwsConnection, ignoreMissing, keysOf, withIam, withSts } from "@strongroom/cloud/aws";
import { connectionForClient } from "@strongroom/cloud/engines";
import { invalid, type PrepareContext } from "@strongroom/logical";
import { ACCOUNTS, type AccountRow, CLIENT, DEFAULT_CLIENT } from "./client-row.ts";

export type Principal = {
  readonly accountId: string;
  readonly type: "user" | "role";
  readonly name: string;
  /** Without a path and a session: `arn:aws:iam::123456789012:role/web`. */
  readonly canonicalArn: string;
};

const IAM_ARN = /^arn:([a-z-]+):iam::(\d+):(user|role)\/(?:[!-~]*\/)?([\w+=,.@-]+)$/;
const SESSION_ARN = /^arn:([a-z-]+):sts::(\d+):assumed-(role)\/([\w+=,.@-]+)\/[^/]+$/;

/** Parses the ARN of a user, a role or a role's session. Returns undefined for others, such as an account's root. */
export function parsePrincipal(arn: string): Principal | undefined {
  const [, partition, accountId = "", type, name = ""] = IAM_ARN.exec(arn) ?? SESSION_ARN.exec(arn) ?? [];
  if (type !== "user" && type !== "role") return undefined;
  return { accountId, type, name, canonicalArn: `arn:${partition}:iam::${accountId}:${type}/${name}` };
}

interface KnownPrincipal {
  readonly uniqueId: string;
  /** The ARN includes the path. */
  readonly fullArn: string;
}

/** Throws `LogicalError`, also if IAM has no such principal. */
export async function lookUpPrincipal(
  context: PrepareContext,
  principal: Principal,
  signal: AbortSignal,
): Promise<KnownPrincipal> {
  const found = await findPrincipal(context, principal, signal);
  if (found === undefined) throw invalid(`IAM has no such ${principal.type} (NoSuchEntity)`);
  return found;
}

/** Returns undefined if IAM has no such principal. Throws `LogicalError`. */
export async function findPrincipal(
  context: PrepareContext,
  { accountId, type, name }: Principal,
  signal: AbortSignal,
): Promise<KnownPrincipal | undefined> {
  const { storage } = context;
  const own = connectionForClient(context, (CLIENT.read(storage) ?? DEFAULT_CLIENT).connection);
  const account = ACCOUNTS.read(storage, accountId);
  const connection = account === undefined ? own : await assumeRole(own, account, signal);
  const found = await withIam(connection, signal, (iam) =>
    ignoreMissing(
      type === "user"
        ? iam.getUser({ UserName: name }).then(({ User }) => [User?.UserId, User?.Arn])
        : iam.getRole({ RoleName: name }).then(({ Role }) => [Role?.RoleId, Role?.Arn]),
    ),
  );
  if (found === undefined) return undefined;
  const [uniqueId, fullArn = ""] = found;
  // IAM looks the name up in the account of the credentials, where it may belong to another principal.
  if (uniqueId && parsePrincipal(fullArn)?.accountId === accountId) return { uniqueId, fullArn };
  throw invalid(`the method has no access to the account ${accountId}: write config/sts/${accountId}`);
}

async function assumeRole(
  own: AwsConnection,
  { roleArn, externalId }: AccountRow,
  signal: AbortSignal,
): Promise<AwsConnection> {
  const session = { RoleArn: roleArn, RoleSessionName: "strongroom-auth", ExternalId: externalId || undefined };
  const { Credentials } = await withSts(own, signal, (sts) => sts.assumeRole(session));
  return { ...own, ...keysOf(Credentials) };
}
