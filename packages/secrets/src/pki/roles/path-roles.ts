/** `roles` and `roles/:name`. */

import {
  definePath,
  type Fields,
  IgnoredInput,
  invalid,
  isChoice,
  type LogicalRequest,
  type LogicalResponse,
  noEffect,
  type PathDefinition,
  type RequestContext,
  warningsOf,
} from "@strongroom/logical";
import { Networks } from "@strongroom/runtime";
import { encodeSubject, isSignatureBits, keySpecOf, parseOtherName, purposesOf, unknownUsages } from "@strongroom/x509";
import { nameOf } from "../../common/name-field.ts";
import { ISSUERS } from "../issuers/directory.ts";
import { withGiven } from "../settings.ts";
import { timestampMs } from "../times.ts";
import { certificatePolicies, splitPolicies } from "../x509/policies.ts";
import { KEPT_LIMITS, resetRole, withNetworks } from "./kept-limits.ts";
import { OPEN_ROLES } from "./open-roles.ts";
import { ROLE_FIELDS } from "./role-fields.ts";
import { DEFAULT_ROLE, ROLES, type Role } from "./role-row.ts";

const FIELDS = {
  name: { type: "string", description: "The name of the role." },
  ...ROLE_FIELDS,
  backend: noEffect("string", "The path names the mount."),
} as const;

/** Clients expect these members. Neither can be switched on. */
const FIXED = { allow_token_displayname: false, allow_globs_in_identity_templates: false };

export const rolePaths: readonly PathDefinition[] = [
  ROLES.listPath("roles", { paged: true }),
  definePath({
    pattern: "roles/:name",
    object: { noun: "role", list: "roles" },
    openSettings: OPEN_ROLES,
    comparison: { uncompared: ["cn_validations", "key_bits", "key_usage", ...KEPT_LIMITS] },
    form: {
      common: ["allowed_domains", "allow_subdomains", "allow_bare_domains", "ttl", "max_ttl", "key_type", "issuer_ref"],
    },
    emptyIsAbsent: "duration",
    fields: FIELDS,
    operations: {
      read: ROLES.readOperation("Read a role.", nameOf, shown),
      update: { summary: "Create or replace a role.", handler: write },
      patch: { summary: "Change some fields of a role.", handler: write },
      delete: ROLES.deleteOperation("Delete a role. Its certificates stay valid.", nameOf),
    },
    synopsis: "Manages the rules for issuing certificates.",
    description: `A patch keeps the fields that it omits. A write resets them, except these limits: ${KEPT_LIMITS.join(", ")}.`,
  }),
];

function write(
  { storage, mount }: RequestContext,
  { operation }: LogicalRequest,
  fields: Fields<typeof FIELDS>,
): LogicalResponse {
  const name = nameOf(fields);
  const stored = ROLES.read(storage, name);
  const isPatch = operation === "patch";
  const lifetimes = { ttl: fields.get("ttl") ?? 0, mountMaxTtl: mount.config.maxLeaseTtlSeconds };
  const before = isPatch ? ROLES.require(storage, name) : resetRole(stored, lifetimes);
  // Only in a patch does `null` ask for the default.
  const isReset = isPatch && (fields.isNull("allow_ip_sans") || fields.isNull("allowed_ip_sans_cidr"));
  const written = withGiven(before, fields, isPatch ? DEFAULT_ROLE : before);
  const given = withNetworks(written, isReset ? undefined : stored, fields);
  // The size of the previous key type does not fit the new one.
  const keepsBits = fields.has("key_bits") || given.key_type === before.key_type;
  const ignored = new IgnoredInput();
  const policy_identifiers = splitPolicies(given.policy_identifiers, ignored);
  const role = normalized({ ...given, policy_identifiers, key_bits: keepsBits ? given.key_bits : 0 });
  checkValidity(role);
  checkContents(role);
  const warnings = unknownUsages(role.key_usage, role.ext_key_usage).map(
    (usage) => `The unknown key usage "${usage}" is ignored.`,
  );
  for (const name of ["not_before", "not_after"] as const)
    warnings.push(...warningsOf("Issuing", () => role[name] && timestampMs(name, role[name])));
  if (!isSignatureBits(role.signature_bits)) warnings.push("An RSA issuer needs signature_bits of 256, 384 or 512.");
  if (given.generate_lease && role.no_store) warnings.push("generate_lease is ignored, because no_store is set.");
  if (ISSUERS.find(storage, role.issuer_ref) === undefined)
    warnings.push(`The issuer "${role.issuer_ref}" does not exist yet.`);
  ROLES.write(storage, name, role);
  return { kind: "data", data: shown(role), warnings: [...warnings, ...ignored.warnings()] };
}

function shown({ hasDefaultNetworks: _hidden, ...role }: Role) {
  return { ...role, ...FIXED };
}

function normalized(role: Role): Role {
  const validations = role.cn_validations.map((kind) => kind.toLowerCase());
  return {
    ...role,
    issuer_ref: role.issuer_ref || "default",
    key_bits: role.key_type === "any" ? role.key_bits : keySpecOf(role.key_type, role.key_bits).bits,
    signature_bits: role.signature_bits || (role.key_type === "rsa" ? 256 : 0),
    generate_lease: role.generate_lease && !role.no_store,
    cn_validations: validations.length === 0 ? DEFAULT_ROLE.cn_validations : validations,
  };
}

function checkValidity(role: Role): void {
  if (role.max_ttl > 0 && role.ttl > role.max_ttl) throw invalid('"ttl" value must be less than "max_ttl" value');
  if (!isChoice(FIELDS.not_before_bound, role.not_before_bound))
    throw invalid("not_before_bound must be permit, duration or forbid");
  if (!["permit", "ttl-limited", "forbid"].includes(role.not_after_bound)) {
    timestampMs("not_after_bound, unless it is permit, ttl-limited or forbid,", role.not_after_bound);
  }
}

/** Encodes the role's parts once, so that a mistake is reported to the operator and not to each client. */
function checkContents(role: Role): void {
  const kinds = role.cn_validations;
  if (kinds.join() !== "disabled" && !kinds.every((kind) => DEFAULT_ROLE.cn_validations.includes(kind))) {
    throw invalid("cn_validations must be email, hostname, both, or disabled");
  }
  if (role.serial_number_source !== "" && !isChoice(FIELDS.serial_number_source, role.serial_number_source))
    throw invalid("serial_number_source must be json-csr or json");
  if (Networks.parse(role.allowed_ip_sans_cidr) === undefined)
    throw invalid("allowed_ip_sans_cidr must be a list of at most 256 CIDR blocks");
  for (const name of role.allowed_other_sans) if (name !== "*") parseOtherName(name);
  purposesOf(role.ext_key_usage, role.ext_key_usage_oids);
  certificatePolicies(role.policy_identifiers);
  encodeSubject(role);
}
