/** The policies that limit a session of STS. A session cannot join groups, so it gets their policies. */
import { type AwsConnection, AwsError } from "@strongroom/cloud/aws";
import { type IamReader, readIam } from "@strongroom/cloud/engines";
import { invalid } from "@strongroom/logical";
import type { RoleRow } from "./role-row.ts";

/** The policies that limit a session, as the SDK takes them. */
export interface SessionPolicies {
  readonly Policy: string | undefined;
  readonly PolicyArns: { arn: string }[] | undefined;
}

/** More than the quotas of IAM allow a group. */
const MAX_ITEMS = 1000;
/** STS takes 2,048 characters. The endpoint may be a tenant's, so its answers are not collected without a limit. */
const MAX_LENGTH = 256 * 1024;

/** Collects the policies that limit the sessions of a role. Throws `LogicalError` if it needs one and has none. */
export async function sessionPolicies(
  connection: AwsConnection,
  role: RoleRow,
  signal: AbortSignal,
): Promise<SessionPolicies> {
  const documents = role.policy_document === "" ? [] : [role.policy_document];
  const arns = [...role.policy_arns];
  let length = 0;
  const counted = (text: string): string => {
    length += text.length + 1;
    if (length <= MAX_LENGTH) return text;
    throw new AwsError(`the policies of the role's groups have more than ${MAX_LENGTH} characters`, { refused: true });
  };
  for (const group of role.iam_groups) {
    const found = await readIam(connection, signal, (iam) => groupPolicies(iam, group, counted));
    documents.push(...found.documents);
    arns.push(...found.arns);
  }
  // Without a policy, a federated user has no permissions, and the session of a role has all of the role's.
  const needsPolicy = role.credential_type === "federation_token" || role.iam_groups.length > 0;
  if (needsPolicy && documents.length + arns.length === 0) {
    throw invalid("the role needs policy_arns, a policy_document, or iam_groups that have policies");
  }
  return {
    Policy: documents.length > 1 ? combined(documents) : documents[0],
    PolicyArns: arns.length === 0 ? undefined : [...new Set(arns)].map((arn) => ({ arn })),
  };
}

async function groupPolicies(
  iam: IamReader,
  GroupName: string,
  counted: (text: string) => string,
): Promise<{ documents: string[]; arns: string[] }> {
  const { AttachedPolicies = [] } = await iam.listAttachedGroupPolicies({ GroupName, MaxItems: MAX_ITEMS });
  const { PolicyNames = [] } = await iam.listGroupPolicies({ GroupName, MaxItems: MAX_ITEMS });
  const documents: string[] = [];
  for (const PolicyName of PolicyNames) {
    const { PolicyDocument = "" } = await iam.getGroupPolicy({ GroupName, PolicyName });
    documents.push(counted(JSON.stringify(JSON.parse(decodeURIComponent(PolicyDocument)))));
  }
  return { documents, arns: AttachedPolicies.flatMap(({ PolicyArn }) => PolicyArn ?? []).map(counted) };
}

/** The IDs of statements are dropped, because they must be unique within a policy. */
function combined(documents: readonly string[]): string {
  const statements = documents.flatMap(
    (text) => (JSON.parse(text) as { Statement?: object | object[] }).Statement ?? [],
  );
  return JSON.stringify({
    Version: "2012-10-17",
    Statement: statements.map((statement) => ({ ...statement, Sid: undefined })),
  });
}
