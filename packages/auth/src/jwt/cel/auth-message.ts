/** `pb.Auth`, the message with which a program grants a login. Names and units are those of OpenBao's programs. */
import { create, createFileRegistry, type FileRegistry } from "@bufbuild/protobuf";
import {
  FileDescriptorSetSchema,
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
  file_google_protobuf_timestamp as timestampFile,
} from "@bufbuild/protobuf/wkt";
import type { TokenGrant, TokenType } from "@strongroom/logical";
import { grantOf } from "../../common/token-settings.ts";

interface Alias {
  readonly name: string;
  readonly metadata: Readonly<Record<string, string>>;
}

/** Durations are nanoseconds. */
export interface AuthMessage {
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

/** A scalar, the name of a message, or a list of either. */
type FieldType = Type | string | readonly [Type | string];

const TOKEN_TYPES: readonly TokenType[] = ["default", "service", "batch", "default-service", "default-batch"];
const STRING_MAP = {
  ...message("MetadataEntry", { key: Type.STRING, value: Type.STRING }),
  options: { mapEntry: true },
};
const ALIAS = message("Alias", { name: Type.STRING, metadata: [".logical.Alias.MetadataEntry"] });
const LEASE_OPTIONS = message("LeaseOptions", {
  TTL: Type.INT64,
  MaxTTL: Type.INT64,
  renewable: Type.BOOL,
  issue_time: ".google.protobuf.Timestamp",
});
const AUTH = message("Auth", {
  display_name: Type.STRING,
  policies: [Type.STRING],
  no_default_policy: Type.BOOL,
  metadata: [".pb.Auth.MetadataEntry"],
  alias: ".logical.Alias",
  group_aliases: [".logical.Alias"],
  lease_options: ".pb.LeaseOptions",
  explicit_max_ttl: Type.INT64,
  period: Type.INT64,
  num_uses: Type.INT64,
  bound_cidrs: [Type.STRING],
  token_type: Type.UINT32,
});

export const AUTH_REGISTRY: FileRegistry = createFileRegistry(
  create(FileDescriptorSetSchema, {
    file: [
      timestampFile.proto,
      {
        name: "alias.proto",
        package: "logical",
        syntax: "proto3",
        messageType: [{ ...ALIAS, nestedType: [STRING_MAP] }],
      },
      {
        name: "auth.proto",
        package: "pb",
        syntax: "proto3",
        messageType: [LEASE_OPTIONS, { ...AUTH, nestedType: [STRING_MAP] }],
      },
    ],
  }),
);

/** Throws `RangeError` for a number that no token can have. */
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
    internal: { role: roleName, celToken: token },
  });
  return { ...grant, renewable: auth.leaseOptions?.renewable ?? false };
}

/** Rounds up, because 0 would mean the mount's default. */
function seconds(nanoseconds = 0n): number {
  if (nanoseconds < 0n) throw new RangeError("a duration is negative");
  return Math.ceil(Number(nanoseconds) / 1e9);
}

function message(name: string, fields: Readonly<Record<string, FieldType>>) {
  const field = Object.entries(fields).map(([fieldName, declared], index) => {
    const [type, label] = typeof declared === "object" ? [declared[0], Label.REPEATED] : [declared, Label.OPTIONAL];
    return {
      name: fieldName,
      number: index + 1,
      label,
      ...(typeof type === "string" ? { type: Type.MESSAGE, typeName: type } : { type }),
    };
  });
  return { name, field };
}
