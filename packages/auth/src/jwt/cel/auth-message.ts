/** `pb.Auth`, the message with which a program grants a login. Names and units are those of OpenBao's programs. */

import type { TokenGrant, TokenType } from "@strongroom/logical";
import { CelDialect, message, SCALAR } from "@strongroom/logical/cel";
import { grantOf } from "../../common/token-settings.ts";

interface Alias {
  readonly name: string;
  readonly metadata: Readonly<Record<string, string>>;
}

/** Durations are nanoseconds. */
interface AuthMessage {
  readonly displayName: string;
  readonly policies: readonly string[];
  readonly noDefaultPolicy: boolean;
  readonly metadata: Readonly<Record<string, string>>;
  readonly alias?: Alias;
  readonly groupAliases: readonly Alias[];
  readonly leaseOptions?: { readonly TTL: bigint; readonly MaxTTL: bigint; readonly renewable: boolean };
  readonly explicitMaxTtl: bigint;
  readonly period: bigint;
  readonly numUses: bigint;
  readonly boundCidrs: readonly string[];
  readonly tokenType: number;
}

const TOKEN_TYPES: readonly TokenType[] = ["default", "service", "batch", "default-service", "default-batch"];
const STRING_MAP = message("MetadataEntry", { key: SCALAR.STRING, value: SCALAR.STRING });
const ALIAS = message("Alias", { name: SCALAR.STRING, metadata: [".logical.Alias.MetadataEntry"] }, STRING_MAP);
const LEASE_OPTIONS = message("LeaseOptions", {
  TTL: SCALAR.INT64,
  MaxTTL: SCALAR.INT64,
  renewable: SCALAR.BOOL,
  issue_time: ".google.protobuf.Timestamp",
});
const AUTH = message(
  "Auth",
  {
    display_name: SCALAR.STRING,
    policies: [SCALAR.STRING],
    no_default_policy: SCALAR.BOOL,
    metadata: [".pb.Auth.MetadataEntry"],
    alias: ".logical.Alias",
    group_aliases: [".logical.Alias"],
    lease_options: ".pb.LeaseOptions",
    explicit_max_ttl: SCALAR.INT64,
    period: SCALAR.INT64,
    num_uses: SCALAR.INT64,
    bound_cidrs: [SCALAR.STRING],
    token_type: SCALAR.UINT32,
  },
  STRING_MAP,
);

export const AUTH_DIALECT: CelDialect<AuthMessage> = new CelDialect({
  packages: { logical: { messageType: [ALIAS] }, pb: { messageType: [LEASE_OPTIONS, AUTH] } },
  result: "pb.Auth",
});

/** Converts a program's result to a grant. Throws `RangeError` for a number that no token can have. */
export function authGrant(auth: AuthMessage, roleName: string): TokenGrant {
  const token = {
    policies: auth.policies,
    noDefaultPolicy: auth.noDefaultPolicy,
    ttlSeconds: seconds(auth.leaseOptions?.TTL),
    maxTtlSeconds: seconds(auth.leaseOptions?.MaxTTL),
    explicitMaxTtlSeconds: seconds(auth.explicitMaxTtl),
    periodSeconds: seconds(auth.period),
    numUses: Number(auth.numUses),
    boundCidrs: auth.boundCidrs,
    type: TOKEN_TYPES[auth.tokenType] ?? "default",
  };
  if (token.numUses < 0 || !Number.isSafeInteger(token.numUses)) throw new RangeError("num_uses is out of range");
  const grant = grantOf(token, {
    displayName: auth.displayName,
    aliasName: auth.alias?.name ?? "",
    aliasMetadata: new Map(Object.entries(auth.alias?.metadata ?? {})),
    groupAliases: auth.groupAliases.map(({ name }) => name),
    metadata: new Map(Object.entries(auth.metadata)),
    role: roleName,
    rolePath: `cel/role/${roleName}`,
    internal: { role: roleName, celToken: token },
  });
  return { ...grant, renewable: auth.leaseOptions?.renewable ?? false };
}

/** Rounds up, because 0 would mean the mount's default. */
function seconds(nanoseconds = 0n): number {
  if (nanoseconds < 0n) throw new RangeError("a duration is negative");
  return Math.ceil(Number(nanoseconds) / 1e9);
}
