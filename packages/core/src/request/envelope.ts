/**
 * Vault's JSON envelope around a response, with its order of keys. It is the body of HTTP responses and the content of
 * wrapped ones. The data is encoded once and spliced in between strings; stored JSON passes through as its original
 * bytes.
 */
import { encodeJson, formatTimestamp } from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";
import type { AuthInfo, CoreResult, MfaRequirement, WrapInfo } from "./request.ts";

type DataResult = Extract<CoreResult, { readonly kind: "data" }>;

/** Ends with a line feed. */
export function envelopeJson(result: DataResult, requestId: string): Uint8Array {
  const { data, warnings, lease, auth, wrap, mountType } = result;
  const { leaseId = "", renewable = false, ttlSeconds = 0 } = lease ?? {};
  const warned = warnings === undefined || warnings.length === 0 ? "null" : JSON.stringify(warnings);
  const id = wrap === undefined ? requestId : "";
  const head =
    `"request_id":"${id}","lease_id":${leaseId === "" ? '""' : JSON.stringify(leaseId)},` +
    `"renewable":${renewable},"lease_duration":${ttlSeconds},"data":`;
  const tail =
    `,"wrap_info":${wrap === undefined ? "null" : wrapJson(wrap)},"warnings":${warned},` +
    `"auth":${auth === undefined ? "null" : authJson(auth)},"mount_type":${JSON.stringify(mountType)}}\n`;
  if (data === null || result.topLevel !== true) return encodeJson(data, { head: `{${head}`, tail });
  const members = encodeJson(data);
  if (members.length <= 2) return encodeJson(data, { head: `{${head}`, tail });
  // `{members}` becomes `{members,envelope}`.
  return Buffer.concat([members.subarray(0, -1), encodeJson(data, { head: `,${head}`, tail })]);
}

/** Omits empty lists, as Vault does. */
function authJson(auth: AuthInfo): string {
  if (auth.mfaRequirement !== undefined) return pendingJson(auth.mfaRequirement);
  return JSON.stringify({
    client_token: fromUtf8(auth.clientToken),
    accessor: auth.accessor,
    policies: auth.policies,
    ...(auth.tokenPolicies.length === 0 ? undefined : { token_policies: auth.tokenPolicies }),
    ...(auth.identityPolicies.length === 0 ? undefined : { identity_policies: auth.identityPolicies }),
    metadata: auth.metadata,
    lease_duration: auth.leaseDurationSeconds,
    renewable: auth.renewable,
    entity_id: auth.entityId,
    token_type: auth.tokenType,
    orphan: auth.orphan,
    mfa_requirement: null,
    num_uses: auth.numUses,
  });
}

/** A login that needs a second factor. */
function pendingJson({ requestId, constraints }: MfaRequirement): string {
  const any = Object.entries(constraints).map(([rule, methods]) => {
    const options = methods.map(({ id, name, type, usesPasscode, lacksEnrolment }) => ({
      type,
      id,
      uses_passcode: usesPasscode,
      ...(lacksEnrolment && { enrolled: false }),
      ...(name !== "" && { name }),
    }));
    return [rule, { any: options }] as const;
  });
  return JSON.stringify({
    client_token: "",
    accessor: "",
    policies: null,
    metadata: null,
    lease_duration: 0,
    renewable: false,
    entity_id: "",
    token_type: "default",
    orphan: false,
    mfa_requirement: { mfa_request_id: requestId, mfa_constraints: Object.fromEntries(any) },
    num_uses: 0,
  });
}

function wrapJson(wrap: WrapInfo): string {
  return JSON.stringify({
    token: fromUtf8(wrap.token),
    accessor: wrap.accessor,
    ttl: wrap.ttlSeconds,
    creation_time: formatTimestamp(wrap.creationTimeMs),
    creation_path: wrap.creationPath,
    ...(wrap.wrappedAccessor === undefined ? undefined : { wrapped_accessor: wrap.wrappedAccessor }),
  });
}
