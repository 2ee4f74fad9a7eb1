/** `creds/:name` and `sts/:name`: credentials for a role. Only a role with two types tells the paths apart. */
import { connectionForClient } from "@strongroom/cloud/engines";
import {
  definePath,
  type FieldSchemas,
  type Fields,
  type LogicalRequest,
  type LogicalResponse,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  type RequestContext,
  refused,
} from "@strongroom/logical";
import { addressNameOf } from "../common/name-field.ts";
import { DEFAULT_ROOT, ROOT } from "./config-rows.ts";
import { userEffect } from "./iam-user.ts";
import { awsName, makeName } from "./names.ts";
import { ROLES, type RoleRow, USER_OR_FEDERATION } from "./role-row.ts";
import { type Session, sessionEffect } from "./sts-session.ts";

const FIELDS = {
  name: { type: "string", description: "The name of the role." },
  role_arn: { type: "string", description: "The IAM role to assume, if the role allows several." },
  role_session_name: { type: "string", description: "The name of the session of an assumed role." },
  ttl: { type: "duration", description: "The lifetime of credentials of STS, at least 15m." },
  mfa_code: {
    type: "string",
    secret: true,
    meaning: "trimmed",
    description: "The code of the role's MFA device, for a session token.",
  },
} as const satisfies FieldSchemas;

const DEFAULT_STS_SECONDS = 3600;
const MIN_STS_SECONDS = 900;

export const pathCreds: PathDefinition = definePath({
  pattern: "creds/:name",
  leased: true,
  task: { title: "Get credentials", names: "roles" },
  effect: { class: "credential", sameAs: "creds/:name" },
  returnsSecrets: ["secret_key", "security_token", "session_token"],
  fields: FIELDS,
  emptyIsAbsent: true,
  operations: {
    read: { summary: "Create credentials.", longestMs: OUTSIDE_LIMIT_MS, writes: true, handler: create },
    update: { summary: "Create credentials.", longestMs: OUTSIDE_LIMIT_MS, handler: create },
  },
  synopsis: "Creates credentials of AWS.",
  description: "An IAM user is deleted when its lease ends. Credentials of STS expire, and cannot be revoked earlier.",
});

export const pathSts: PathDefinition = { ...pathCreds, pattern: "sts/:name" };

function create(context: RequestContext, request: LogicalRequest, fields: Fields<typeof FIELDS>): LogicalResponse {
  const { storage, nowMs, entropy, mount } = context;
  const roleName = addressNameOf(fields);
  const role = ROLES.read(storage, roleName);
  if (role === undefined) throw refused(`Role "${roleName}" not found`);
  const { connection: stored, usernameTemplate } = ROOT.read(storage) ?? DEFAULT_ROOT;
  const connection = connectionForClient(context, stored);
  const newName = (type: "IAM" | "STS"): string =>
    makeName(type, usernameTemplate, { displayName: request.caller?.displayName ?? "", roleName, nowMs, entropy });
  const start = (session: Session): LogicalResponse => {
    const wantedSeconds = fields.get("ttl") || role.default_sts_ttl || DEFAULT_STS_SECONDS;
    const ttlSeconds = Math.min(
      wantedSeconds,
      role.max_sts_ttl || Infinity,
      mount.config.maxLeaseTtlSeconds || Infinity,
    );
    if (ttlSeconds < MIN_STS_SECONDS)
      throw refused("credentials of STS live at least 15m: raise ttl, or the limit of the role or mount");
    return sessionEffect(connection, { role, session, ttlSeconds });
  };
  const byPath = request.path.startsWith("sts/") ? "federation_token" : "iam_user";
  const type = role.credential_type === USER_OR_FEDERATION ? byPath : role.credential_type;
  switch (type) {
    case "iam_user":
      return userEffect(context, { connection, role, roleName, username: newName("IAM") });
    case "assumed_role":
      return start({
        type,
        roleArn: chosenArn(role, fields.get("role_arn")),
        name: awsName(fields.get("role_session_name") || newName("IAM")),
      });
    case "federation_token":
      return start({ type, name: newName("STS") });
    case "session_token":
      return start({ type, mfaCode: fields.get("mfa_code") });
  }
}

function chosenArn({ role_arns: allowed }: RoleRow, given: string | undefined): string {
  const arn = given || (allowed.length === 1 ? allowed[0] : undefined);
  if (arn === undefined || !allowed.includes(arn)) throw refused("role_arn must be one of the role's role_arns");
  return arn;
}
