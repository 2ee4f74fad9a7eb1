/** Translates a call of the core into the request that a plugin reads. */
import type { HeldLease, Internal, PluginCall, PluginConnection, PluginRequest } from "@strongroom/logical";
import { type MessageInitShape, timestampFromMs } from "@strongroom/proto";
import type { RequestSchema } from "@strongroom/proto/plugins";
import { unreachable } from "@strongroom/runtime";
import { nanosecondsOf } from "./durations.ts";
import { TOKEN_TYPES } from "./login.ts";

type Request = Exclude<MessageInitShape<typeof RequestSchema>, { $typeName: string }>;

const NO_DATA = "{}";
const HAS_BODY: ReadonlySet<PluginRequest["operation"]> = new Set(["create", "update", "patch"]);

/** Returns the request without the fields of the mount. */
export function requestOf(call: PluginCall): Request {
  switch (call.kind) {
    case "request":
    case "exists":
      return clientRequest(call.request, call.request.operation);
    case "alias-lookahead":
    case "resolve-role":
      return clientRequest(call.request, call.kind);
    case "help":
      return { operation: "help", path: call.path, data: NO_DATA };
    case "renew":
    case "revoke":
      return leaseRequest(call.lease, call.kind);
    case "renew-login":
      return loginRenewal(call);
    case "periodic":
      return { operation: "rollback", data: NO_DATA };
    default:
      return unreachable(call);
  }
}

function clientRequest(request: PluginRequest, operation: string): Request {
  const { id, path, data, caller, headers = {}, wrapTtlSeconds } = request;
  return {
    id,
    operation,
    path,
    // As in Vault, a request without a body or a query has no map at all.
    data: data === NO_DATA && !HAS_BODY.has(request.operation) ? "null" : data,
    headers: Object.fromEntries(
      Object.entries(headers).map(([name, values]) => [goName(name), { header: [...values] }]),
    ),
    clientToken: caller?.tokenHash ?? "",
    clientTokenAccessor: caller?.accessor ?? "",
    displayName: caller?.displayName ?? "",
    entityId: caller?.entityId ?? "",
    unauthenticated: caller === undefined,
    connection: connectionOf(request),
    ...(wrapTtlSeconds !== undefined && { wrapInfo: { ttl: nanosecondsOf(wrapTtlSeconds) } }),
  };
}

/** Plugins look headers up as Go spells them: `X-Request-Id`. */
function goName(header: string): string {
  return header.toLowerCase().replace(/(?<=^|-)[a-z]/g, (letter) => letter.toUpperCase());
}

function connectionOf({ remoteAddress, certificates = [] }: PluginConnection): NonNullable<Request["connection"]> {
  if (certificates.length === 0) return { remoteAddr: remoteAddress };
  const chain = certificates.map((der) => ({ asn1Data: Buffer.from(der, "base64") }));
  return {
    remoteAddr: remoteAddress,
    connectionState: { handshakeComplete: true, peerCertificates: { certificates: chain } },
  };
}

function leaseRequest(
  { path, internal, issueTimeMs, incrementSeconds, leaseId }: HeldLease,
  operation: string,
): Request {
  // Many plugins renew by returning these options unchanged.
  const leaseOptions = {
    ttl: durationIn(internal, "ttlSeconds"),
    maxTtl: durationIn(internal, "maxTtlSeconds"),
    renewable: true,
    increment: nanosecondsOf(incrementSeconds),
    issueTime: timestampFromMs(issueTimeMs),
  };
  const secret = { leaseOptions, internalData: jsonIn(internal, "internalData"), leaseId };
  return { operation, path, data: jsonIn(internal, "data"), secret };
}

function loginRenewal(call: Extract<PluginCall, { kind: "renew-login" }>): Request {
  const { login } = call;
  const auth = {
    leaseOptions: {
      ttl: nanosecondsOf(login.ttlSeconds),
      maxTtl: nanosecondsOf(login.maxTtlSeconds),
      renewable: login.renewable,
      increment: nanosecondsOf(call.incrementSeconds),
      issueTime: timestampFromMs(call.issueTimeMs),
    },
    internalData: jsonIn(login.internal, "internalData"),
    displayName: login.displayName,
    policies: [...login.policies],
    tokenPolicies: [...login.policies],
    noDefaultPolicy: login.noDefaultPolicy,
    metadata: login.metadata,
    period: nanosecondsOf(login.periodSeconds),
    explicitMaxTtl: nanosecondsOf(login.explicitMaxTtlSeconds),
    numUses: BigInt(login.numUses),
    boundCidrs: [...login.boundCidrs],
    tokenType: TOKEN_TYPES.indexOf(login.tokenType),
    groupAliases: (login.groupAliases ?? []).map((name) => ({ name })),
    ...(login.aliasName !== "" && { alias: { name: login.aliasName, metadata: login.aliasMetadata ?? {} } }),
  };
  const connection = connectionOf(call.connection ?? { remoteAddress: "" });
  return { operation: "renew", path: call.path, data: NO_DATA, auth, connection };
}

function jsonIn(internal: Internal, name: string): string {
  const text = internal[name];
  return typeof text === "string" && text !== "" ? text : NO_DATA;
}

function durationIn(internal: Internal, name: string): bigint {
  const seconds = internal[name];
  return typeof seconds === "number" ? nanosecondsOf(seconds) : 0n;
}
