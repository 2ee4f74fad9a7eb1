/** `auth/token/roles`: roles, which determine the properties of tokens created with them. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { allowsAllOthers, isBounded, NEW_ROLE, type TokenRole } from "@strongroom/core/token";
import {
  type FieldSchemas,
  type Fields,
  invalid,
  type JsonValue,
  type OpenSetting,
  unsupported,
} from "@strongroom/logical";
import { Networks } from "@strongroom/runtime";
import { nameListPath } from "../common/name-list.ts";
import { namedTrash } from "../common/named-trash.ts";
import { durationField } from "./duration-field.ts";

const FIELDS = {
  role_name: { type: "string", description: "The name of the role." },
  allowed_policies: {
    type: "comma-string-slice",
    namesPolicies: true,
    description: "Policies that clients can request; the default if they request none.",
  },
  disallowed_policies: {
    type: "comma-string-slice",
    restricts: true,
    namesPolicies: true,
    description:
      "Policies that clients cannot request. It allows no others: without an allowed name or pattern, the creator's policies are the limit.",
  },
  allowed_policies_glob: {
    type: "comma-string-slice",
    namesPolicies: "patterns",
    description:
      "Patterns of the policies that tokens may have, with * as a wildcard. None matches strongroom-local-admin.",
  },
  disallowed_policies_glob: {
    type: "comma-string-slice",
    restricts: true,
    namesPolicies: "patterns",
    description: "Patterns of the policies that tokens must not have, with * as a wildcard.",
  },
  default_to_creator_policies: {
    type: "bool",
    description:
      "Give a token whose request names no policies those of its creator. It applies to a role that forbids policies and allows only the pattern *. One that allows none always does so.",
  },
  orphan: { type: "bool", description: "Create tokens without a parent." },
  renewable: { type: "bool", description: "Allow renewals of tokens." },
  path_suffix: { type: "string", description: "Text that is appended to the creation path of tokens." },
  allowed_entity_aliases: {
    type: "comma-string-slice",
    meaning: "trimmed-lower-case",
    description: "The names that entity_alias may have when a token is created, with * as a wildcard.",
  },
  token_period: {
    type: "json",
    meaning: "seconds",
    aliases: ["period"],
    description: "Period of tokens that can be renewed indefinitely.",
  },
  token_explicit_max_ttl: {
    type: "json",
    meaning: "seconds",
    aliases: ["explicit_max_ttl"],
    description: "Maximum lifetime of tokens, including renewals.",
  },
  token_bound_cidrs: {
    type: "comma-string-slice",
    aliases: ["bound_cidrs"],
    description: "Networks that tokens can be used from.",
  },
  token_no_default_policy: { type: "bool", description: 'Omit the policy "default".' },
  token_num_uses: { type: "int", description: "Number of requests that a token can be used for (0: unlimited)." },
  token_strictly_bind_ip: unsupported("bool", "A role's tokens are created for other clients: set token_bound_cidrs."),
  token_type: {
    type: "string",
    choices: ["service", "batch", "default-service", "default-batch"],
    description: "The type of the tokens: service, batch, default-service or default-batch.",
  },
  period: { type: "json", meaning: "seconds", description: "Older name of token_period." },
  explicit_max_ttl: { type: "json", meaning: "seconds", description: "Older name of token_explicit_max_ttl." },
  bound_cidrs: { type: "comma-string-slice", description: "Older name of token_bound_cidrs." },
} as const satisfies FieldSchemas;

const ALLOWS_ALL = { allowed_policies_glob: { is: ["*"] } };
const ALLOWS_NONE = { allowed_policies: false, allowed_policies_glob: false };

const ANY_POLICY: OpenSetting = {
  name: "any_policy",
  risk: "A token role gives every policy that it does not forbid, also an administrator's.",
  advice:
    "It then gives only its allowed_policies, or without any those of a token's creator. Name the others that its clients, " +
    "such as Nomad, ask for.",
  safer: { here: "Forbidding a policy allows no other.", field: "allowed_policies_glob=*" },
  when: [ALLOWS_ALL],
  mends: [{ set: { allowed_policies_glob: "" } }],
  vault: {
    when: [
      ALLOWS_ALL,
      { ...ALLOWS_NONE, disallowed_policies: true },
      { ...ALLOWS_NONE, disallowed_policies_glob: true },
    ],
    lacksField: true,
  },
};

export function tokenRolePath({ roles }: Pick<CoreServices, "roles">): SystemPath {
  const trash = namedTrash({
    noun: "token role",
    path: (name) => `roles/${name}`,
    find: (tx, name) => roles.get(tx, name),
    put: ({ transaction }, name, role) => roles.put(transaction, name, role),
    report: (name, role) => ({
      gains: [...role.allowedPolicies, ...(allowsAllOthers(role) ? ["*"] : role.allowedPoliciesGlob)].map((policy) => ({
        who: `tokens of auth/token/roles/${name}`,
        what: `policy ${policy}`,
      })),
    }),
  });
  return defineSystemPath({
    pattern: "roles/:role_name",
    object: { noun: "token role", list: "roles", grantsLogins: true },
    openSettings: [ANY_POLICY],
    trash,
    form: {
      common: [
        "allowed_policies",
        "disallowed_policies",
        "allowed_policies_glob",
        "token_period",
        "orphan",
        "renewable",
      ],
    },
    access: "policy",
    fields: FIELDS,
    existence: (context, fields) => roles.get(context.transaction, fields.get("role_name") ?? "") !== undefined,
    operations: {
      read: {
        summary: "Show a token role.",
        handler: (context, fields) => {
          const name = fields.get("role_name") ?? "";
          const role = roles.get(context.transaction, name);
          return role === undefined ? { kind: "not-found" } : { kind: "data", data: roleBody(name, role) };
        },
      },
      create: {
        summary: "Create a token role.",
        handler: ({ transaction }, fields) => {
          roles.put(transaction, nameOf(fields), changed(NEW_ROLE, fields));
          return { kind: "empty" };
        },
      },
      update: {
        summary: "Change a token role.",
        handler: ({ transaction }, fields) => {
          const name = nameOf(fields);
          roles.put(transaction, name, changed(roles.get(transaction, name) ?? NEW_ROLE, fields));
          return { kind: "empty" };
        },
      },
      delete: {
        summary: "Delete a token role; its tokens can no longer be renewed.",
        handler: (context, fields) => {
          trash.keep(context, nameOf(fields));
          roles.delete(context.transaction, nameOf(fields));
          return { kind: "empty" };
        },
      },
    },
    synopsis: "A token role.",
    description: "Tokens with update on auth/token/create/:role_name can create tokens with the role.",
  });
}

export function tokenRolesPath({ roles }: Pick<CoreServices, "roles">): SystemPath {
  return nameListPath({
    pattern: "roles",
    access: "policy",
    names: (tx) => roles.list(tx),
    summary: "List all token roles.",
    synopsis: "List all token roles.",
    description: "The list contains the names of the token roles in ascending order.",
  });
}

const NAME = /^\w(?:[\w.-]{0,254}\w)?$/;
const SUFFIX = /^[\w.-]*$/;

function nameOf(fields: Fields<typeof FIELDS>): string {
  const name = fields.get("role_name") ?? "";
  if (NAME.test(name)) return name;
  throw invalid("a role name consists of letters, digits, _, . and -");
}

/** Changes only the given fields. */
function changed(role: TokenRole, fields: Fields<typeof FIELDS>): TokenRole {
  const pathSuffix = fields.get("path_suffix") ?? role.pathSuffix;
  if (!SUFFIX.test(pathSuffix)) throw invalid("path_suffix consists of letters, digits, _, . and -");
  const numUses = fields.get("token_num_uses") ?? role.numUses;
  if (numUses < 0) throw invalid("token_num_uses cannot be negative");
  const boundCidrs = fields.get(fields.nameUsed("token_bound_cidrs", "bound_cidrs")) ?? role.boundCidrs;
  if (Networks.parse(boundCidrs) === undefined) {
    throw invalid("token_bound_cidrs must be addresses, or networks such as 10.0.0.0/8");
  }
  const next: TokenRole = {
    allowedPolicies: fields.get("allowed_policies") ?? role.allowedPolicies,
    disallowedPolicies: fields.get("disallowed_policies") ?? role.disallowedPolicies,
    allowedPoliciesGlob: fields.get("allowed_policies_glob") ?? role.allowedPoliciesGlob,
    disallowedPoliciesGlob: fields.get("disallowed_policies_glob") ?? role.disallowedPoliciesGlob,
    allowsOthers: false,
    orphan: fields.get("orphan") ?? role.orphan,
    renewable: fields.get("renewable") ?? role.renewable,
    pathSuffix,
    allowedEntityAliases: fields.get("allowed_entity_aliases") ?? role.allowedEntityAliases,
    periodSeconds: duration(fields, "token_period", "period") ?? role.periodSeconds,
    explicitMaxTtlSeconds: duration(fields, "token_explicit_max_ttl", "explicit_max_ttl") ?? role.explicitMaxTtlSeconds,
    boundCidrs,
    noDefaultPolicy: fields.get("token_no_default_policy") ?? role.noDefaultPolicy,
    numUses,
    tokenType: typeOf(fields.get("token_type")) ?? role.tokenType,
  };
  checkBatch(next);
  if (hasUncountedUses(next) && !hasUncountedUses(role)) {
    throw invalid("the uses of a batch token are not counted: set token_num_uses=0, or token_type=service");
  }
  return withOthers(role, next, fields);
}

/**
 * A role that allows all other policies reads as the pattern `*` with `default_to_creator_policies`. Its row has no pattern, so that `*`
 * goes when a write adds a name to allow, or leaves none to forbid.
 */
function withOthers(before: TokenRole, next: TokenRole, fields: Fields<typeof FIELDS>): TokenRole {
  const [wasOpen, given] = [allowsAllOthers(before), fields.get("allowed_policies_glob")];
  const isAny = given === undefined && wasOpen ? true : next.allowedPoliciesGlob.join() === "*";
  const open = { ...next, allowedPoliciesGlob: [], allowsOthers: true };
  if (!isAny || !allowsAllOthers(open)) return next;
  return (fields.get("default_to_creator_policies") ?? wasOpen) ? open : { ...next, allowedPoliciesGlob: ["*"] };
}

/** Batch tokens support none of these, so such a role could not create any token. */
function checkBatch(role: TokenRole): void {
  if (role.tokenType !== "batch") return;
  const kinds = [
    ["non-orphan tokens", !role.orphan],
    ["periodic tokens", role.periodSeconds > 0],
    ["renewable tokens", role.renewable],
    ["tokens with an explicit max TTL", role.explicitMaxTtlSeconds > 0],
  ] as const;
  const wrong = kinds.find(([, is]) => is);
  if (wrong === undefined) return;
  throw invalid(`a role with token_type batch cannot create ${wrong[0]}`);
}

function hasUncountedUses({ tokenType, numUses }: TokenRole): boolean {
  return numUses > 0 && (tokenType === "batch" || tokenType === "default-batch");
}

function duration(
  fields: Fields<typeof FIELDS>,
  name: "token_period" | "token_explicit_max_ttl",
  oldName: "period" | "explicit_max_ttl",
): number | undefined {
  if (fields.has(name)) return durationField(name, fields.get(name));
  return fields.has(oldName) ? durationField(oldName, fields.get(oldName)) : undefined;
}

function typeOf(asked: string | undefined): TokenRole["tokenType"] | undefined {
  if (asked === undefined || asked === "" || asked === "default") return undefined;
  const type = FIELDS.token_type.choices.find((known) => known === asked);
  if (type === undefined) throw invalid(`invalid 'token_type' value ${JSON.stringify(asked)}`);
  return type;
}

function roleBody(name: string, role: TokenRole): { readonly [key: string]: JsonValue } {
  return {
    allowed_entity_aliases: role.allowedEntityAliases.toSorted(),
    allowed_policies: role.allowedPolicies.toSorted(),
    allowed_policies_glob: allowsAllOthers(role) ? ["*"] : role.allowedPoliciesGlob.toSorted(),
    ...(!isBounded(role) && { default_to_creator_policies: true }),
    disallowed_policies: role.disallowedPolicies.toSorted(),
    disallowed_policies_glob: role.disallowedPoliciesGlob.toSorted(),
    ...(role.boundCidrs.length > 0 && { bound_cidrs: role.boundCidrs }),
    explicit_max_ttl: role.explicitMaxTtlSeconds,
    name,
    orphan: role.orphan,
    path_suffix: role.pathSuffix,
    period: role.periodSeconds,
    renewable: role.renewable,
    token_bound_cidrs: role.boundCidrs,
    token_explicit_max_ttl: role.explicitMaxTtlSeconds,
    token_no_default_policy: role.noDefaultPolicy,
    token_num_uses: role.numUses,
    token_period: role.periodSeconds,
    token_type: role.tokenType,
  };
}
