/**
 * The token settings of roles and users: the `token_…` fields, shared by all auth methods, as declared, stored, shown
 * and granted. Older names of the same fields are accepted too.
 */
import {
  canonicalPolicyName,
  type FieldSchema,
  type Fields,
  invalid,
  invalidField,
  isChoice,
  type JsonValue,
  metadataOf,
  type RowFormat,
  refused,
  type TokenGrant,
  type TokenType,
} from "@strongroom/logical";
import { Networks } from "@strongroom/runtime";

export interface TokenSettings {
  readonly policies: readonly string[];
  readonly ttlSeconds: number;
  readonly maxTtlSeconds: number;
  readonly explicitMaxTtlSeconds: number;
  readonly periodSeconds: number;
  readonly numUses: number;
  readonly boundCidrs: readonly string[];
  readonly type: TokenType;
  readonly noDefaultPolicy: boolean;
  /** A token may be used only from the address that it was issued to. Absent: from all of `boundCidrs`. */
  readonly strictlyBindIp?: true;
  /** The custom metadata of an alias that a login creates. Absent: none. */
  readonly aliasCustomMetadata?: Readonly<Record<string, string>>;
  /** The alias of all logins, in place of the client's. Only the server sets it, for an application, and each write keeps it. */
  readonly ownAlias?: string;
  /** Settings that were last written by their older names, and are shown by both; absent: none. */
  readonly oldNames?: readonly OldName[];
}

/** Older names that clients still write and read back, with the fields that replaced them. */
const OLD_NAMES = {
  policies: "token_policies",
  ttl: "token_ttl",
  max_ttl: "token_max_ttl",
  period: "token_period",
  num_uses: "token_num_uses",
  bound_cidrs: "token_bound_cidrs",
} as const;

type OldName = keyof typeof OLD_NAMES;

export const DEFAULT_TOKEN_SETTINGS: TokenSettings = {
  policies: [],
  ttlSeconds: 0,
  maxTtlSeconds: 0,
  explicitMaxTtlSeconds: 0,
  periodSeconds: 0,
  numUses: 0,
  boundCidrs: [],
  type: "default",
  noDefaultPolicy: false,
};

export const TOKEN_FIELDS = {
  token_policies: {
    type: "comma-string-slice",
    namesPolicies: true,
    aliases: ["policies"],
    description: "Policies of the tokens.",
  },
  token_ttl: { type: "duration", aliases: ["ttl"], description: "TTL of the tokens." },
  token_max_ttl: {
    type: "duration",
    aliases: ["max_ttl"],
    description: "Maximum lifetime of the tokens, including renewals.",
  },
  token_explicit_max_ttl: { type: "duration", description: "Maximum lifetime that also applies to periodic tokens." },
  token_period: {
    type: "duration",
    aliases: ["period"],
    description: "Period of tokens that can be renewed indefinitely.",
  },
  token_num_uses: {
    type: "int",
    aliases: ["num_uses"],
    description: "Number of requests that a token can be used for (0: unlimited).",
  },
  token_bound_cidrs: {
    type: "comma-string-slice",
    aliases: ["bound_cidrs"],
    description: "Networks that tokens can be used from.",
  },
  token_type: {
    type: "string",
    choices: ["default", "service", "batch", "default-service", "default-batch"],
    description: "The type of the tokens: service, batch, default, default-service or default-batch.",
  },
  token_no_default_policy: { type: "bool", description: 'Omit the policy "default".' },
  token_strictly_bind_ip: {
    type: "bool",
    description: "Bind each token to the address that logged in. Cannot be combined with token_bound_cidrs.",
  },
  alias_metadata: {
    type: "kv-pairs",
    description: "Keys that each login sets in the custom_metadata of its alias, which templates in policies can use.",
  },
  policies: { type: "comma-string-slice", namesPolicies: true, description: "Older name of token_policies." },
  ttl: { type: "duration", description: "Older name of token_ttl." },
  max_ttl: { type: "duration", description: "Older name of token_max_ttl." },
  period: { type: "duration", description: "Older name of token_period." },
  num_uses: { type: "int", description: "Older name of token_num_uses." },
  bound_cidrs: { type: "comma-string-slice", description: "Older name of token_bound_cidrs." },
} as const;

type TokenFields = Fields<typeof TOKEN_FIELDS>;

/** The format of a row whose settings may have `strictlyBindIp`. Those of format 1 lack it. */
export function strictIpFormat<T extends { readonly token: TokenSettings }>(): RowFormat<T> {
  return { version: 2, older: { 1: (stored) => stored as T } };
}

export const DELETE_ROLE_SUMMARY = "Delete a role. Its tokens are refused at once, and their leases run out.";

/** Returns the stored settings, or else the defaults, with the fields of the request. Throws `LogicalError`. */
export function changedSettings(stored: TokenSettings | undefined, fields: TokenFields): TokenSettings {
  const before = stored ?? DEFAULT_TOKEN_SETTINGS;
  const strictlyBindIp = fields.get("token_strictly_bind_ip") ?? before.strictlyBindIp ?? false;
  const oldNames = changedOldNames(before, fields);
  const given = fields.get("alias_metadata");
  const aliasCustomMetadata = given === undefined ? (before.aliasCustomMetadata ?? {}) : metadataOf(given);
  const settings: TokenSettings = {
    policies: policyNames(fields.get(fields.nameUsed("token_policies", "policies"))) ?? before.policies,
    ttlSeconds: fields.get("token_ttl") ?? fields.get("ttl") ?? before.ttlSeconds,
    maxTtlSeconds: fields.get("token_max_ttl") ?? fields.get("max_ttl") ?? before.maxTtlSeconds,
    explicitMaxTtlSeconds: fields.get("token_explicit_max_ttl") ?? before.explicitMaxTtlSeconds,
    periodSeconds: fields.get("token_period") ?? fields.get("period") ?? before.periodSeconds,
    numUses: fields.get("token_num_uses") ?? fields.get("num_uses") ?? before.numUses,
    boundCidrs:
      networks("token_bound_cidrs", fields.get(fields.nameUsed("token_bound_cidrs", "bound_cidrs"))) ??
      before.boundCidrs,
    type: tokenType(fields.get("token_type")) ?? before.type,
    noDefaultPolicy: fields.get("token_no_default_policy") ?? before.noDefaultPolicy,
    ...(Object.keys(aliasCustomMetadata).length === 0 ? undefined : { aliasCustomMetadata }),
    ...(strictlyBindIp ? { strictlyBindIp } : undefined),
    ...(before.ownAlias === undefined ? undefined : { ownAlias: before.ownAlias }),
    ...(oldNames.length === 0 ? undefined : { oldNames }),
  };
  checkSettings(settings);
  return settings;
}

/** `before` with the policies of the request, if it names any. */
export function changedPolicies(
  before: TokenSettings,
  fields: Fields<Record<"token_policies" | "policies", FieldSchema & { readonly type: "comma-string-slice" }>>,
): TokenSettings | undefined {
  const policies = policyNames(fields.get(fields.nameUsed("token_policies", "policies")));
  if (policies === undefined) return undefined;
  const { oldNames: names = [], ...rest } = before;
  const others = names.filter((name) => name !== "policies");
  const oldNames: readonly OldName[] =
    fields.nameUsed("token_policies", "policies") === "policies" ? [...others, "policies"] : others;
  return { ...rest, policies, ...(oldNames.length === 0 ? undefined : { oldNames }) };
}

function changedOldNames(before: TokenSettings, fields: TokenFields): readonly OldName[] {
  return (Object.keys(OLD_NAMES) as OldName[]).filter((old) => {
    const used = fields.nameUsed(OLD_NAMES[old], old);
    return fields.has(used) ? used === old : before.oldNames?.includes(old) === true;
  });
}

/**
 * Names of policies as they are stored and shown: as the client wrote them, so that a tool that compares sees no change.
 * Tokens get them in their canonical form.
 */
function policyNames(given: readonly string[] | undefined): readonly string[] | undefined {
  return given && [...new Set(given.map((name) => name.trim()).filter((name) => name !== ""))];
}

/** Returns the grant of a renewal. Throws `LogicalError` if its policies, apart from "default", are not the token's. */
export function withSamePolicies(held: Pick<TokenGrant, "policies">, grant: TokenGrant): TokenGrant {
  const canonical = (names: readonly string[]): string =>
    JSON.stringify([...new Set(names.map(canonicalPolicyName))].filter((name) => name !== "default").sort());
  if (canonical(held.policies) === canonical(grant.policies)) return grant;
  throw refused("policies have changed, not renewing");
}

/** Validates a list of networks. Throws `LogicalError` for invalid networks. */
export function networks(name: string, given: readonly string[] | undefined): readonly string[] | undefined {
  if (given !== undefined && Networks.parse(given) === undefined) {
    throw invalidField(`${name} must be addresses or blocks in CIDR notation, at most 256`);
  }
  return given;
}

/** The settings as a role or user shows them, with Vault's names and order. */
export function settingsBody(settings: TokenSettings): { readonly [key: string]: JsonValue } {
  const body: { readonly [key: string]: JsonValue } = {
    alias_metadata: settings.aliasCustomMetadata ?? {},
    token_bound_cidrs: settings.boundCidrs,
    token_explicit_max_ttl: settings.explicitMaxTtlSeconds,
    token_max_ttl: settings.maxTtlSeconds,
    token_no_default_policy: settings.noDefaultPolicy,
    token_num_uses: settings.numUses,
    token_period: settings.periodSeconds,
    token_policies: settings.policies,
    token_strictly_bind_ip: settings.strictlyBindIp === true,
    token_ttl: settings.ttlSeconds,
    token_type: settings.type,
  };
  const old = (settings.oldNames ?? []).map((name) => [name, body[OLD_NAMES[name]] ?? null] as const);
  return { ...Object.fromEntries(old), ...body };
}

export function grantOf(
  settings: TokenSettings,
  who: Omit<TokenGrant, keyof TokenSettings | "tokenType" | "renewable">,
): TokenGrant {
  const { type, strictlyBindIp: _bound, oldNames: _shown, ownAlias = who.aliasName, ...rest } = settings;
  return { ...rest, ...who, aliasName: ownAlias, tokenType: type, renewable: true };
}

/**
 * The networks of a token that is issued to `remoteAddress`: `cidrs`, or the address alone where the settings say so. A
 * client outside `cidrs` keeps them, and is refused by them.
 */
export function boundCidrs(
  { strictlyBindIp }: TokenSettings,
  remoteAddress: string,
  cidrs: readonly string[],
): readonly string[] {
  return strictlyBindIp === true && Networks.parse(cidrs)?.admit(remoteAddress) === true ? [remoteAddress] : cidrs;
}

/** The settings for one user: with the user's own policies, and for a login with the networks of `boundCidrs`. */
export function loginSettings(
  settings: TokenSettings,
  policies: readonly string[],
  remoteAddress?: string,
): TokenSettings {
  return {
    ...settings,
    policies: [...settings.policies, ...policies],
    ...(remoteAddress !== undefined && { boundCidrs: boundCidrs(settings, remoteAddress, settings.boundCidrs) }),
  };
}

function tokenType(given: string | undefined): TokenType | undefined {
  if (given === undefined) return undefined;
  if (given === "") return "default";
  if (!isChoice(TOKEN_FIELDS.token_type, given)) {
    throw invalidField(`invalid 'token_type' value ${JSON.stringify(given)}`);
  }
  return given;
}

const BATCH = "batch tokens cannot have";

function checkSettings(settings: TokenSettings): void {
  const { numUses, ttlSeconds, maxTtlSeconds, type, periodSeconds, strictlyBindIp } = settings;
  if (strictlyBindIp === true && settings.boundCidrs.length > 0) {
    throw invalid("'token_strictly_bind_ip' conflicts with 'token_bound_cidrs'; set only one");
  }
  if (numUses < 0) throw invalidField("'token_num_uses' cannot be negative");
  if (maxTtlSeconds !== 0 && ttlSeconds > maxTtlSeconds)
    throw invalidField("'token_ttl' cannot be greater than 'token_max_ttl'");
  if (type !== "batch" && type !== "default-batch") return;
  if (periodSeconds !== 0) throw invalidField(`${BATCH} a period: change token_type or clear token_period`);
  if (numUses !== 0) throw invalidField(`${BATCH} a limit of uses: change token_type or clear token_num_uses`);
}
