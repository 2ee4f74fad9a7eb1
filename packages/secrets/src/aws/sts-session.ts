/** Temporary credentials of STS. Their leases only tell clients when they expire. */
import { type AwsConnection, keysOf, type Sts, withSts } from "@strongroom/cloud/aws";
import { boundedWait, type EffectResponse } from "@strongroom/logical";
import { type RoleRow, tagList } from "./role-row.ts";
import { type SessionPolicies, sessionPolicies } from "./session-policies.ts";

export type Session =
  | { readonly type: "assumed_role"; readonly name: string; readonly roleArn: string }
  | { readonly type: "federation_token"; readonly name: string }
  | { readonly type: "session_token"; readonly mfaCode: string | undefined };

interface SessionRequest {
  readonly role: RoleRow;
  readonly session: Session;
  readonly ttlSeconds: number;
}

export function sessionEffect(connection: AwsConnection, request: SessionRequest): EffectResponse {
  const { role, ttlSeconds } = request;
  return {
    kind: "effect",
    lease: { ttlSeconds, maxTtlSeconds: ttlSeconds, renewable: false, internal: {} },
    run: async (context) => {
      const { signal } = boundedWait(context.signal);
      const policies = await sessionPolicies(connection, role, signal);
      const { credentials, arn } = await withSts(connection, signal, (sts) => startSession(sts, request, policies));
      const { accessKey, secretKey, sessionToken = null } = keysOf(credentials);
      const data = {
        access_key: accessKey,
        secret_key: secretKey,
        security_token: sessionToken,
        session_token: sessionToken,
        ttl: ttlSeconds,
        ...(arn && { arn }),
      };
      return { kind: "data", data };
    },
  };
}

async function startSession(
  sts: Sts,
  { role, session, ttlSeconds: DurationSeconds }: SessionRequest,
  policies: SessionPolicies,
) {
  switch (session.type) {
    case "assumed_role": {
      const answer = await sts.assumeRole({
        ...policies,
        DurationSeconds,
        RoleArn: session.roleArn,
        RoleSessionName: session.name,
        ExternalId: role.external_id || undefined,
        Tags: tagList(role.session_tags),
      });
      return { credentials: answer.Credentials, arn: answer.AssumedRoleUser?.Arn };
    }
    case "federation_token": {
      const answer = await sts.getFederationToken({ ...policies, DurationSeconds, Name: session.name });
      return { credentials: answer.Credentials, arn: answer.FederatedUser?.Arn };
    }
    case "session_token": {
      const answer = await sts.getSessionToken({
        DurationSeconds,
        SerialNumber: role.mfa_serial_number || undefined,
        TokenCode: session.mfaCode,
      });
      return { credentials: answer.Credentials, arn: undefined };
    }
  }
}
