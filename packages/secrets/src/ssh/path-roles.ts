/** `roles` and `roles/:role`: what may be signed, and for whom one-time passwords are issued. */

import {
  type Captures,
  commaSeparated,
  type DeletedRows,
  definePath,
  type FieldSchemas,
  type Fields,
  invalid,
  type LogicalRequest,
  type LogicalResponse,
  type PathDefinition,
  type RequestContext,
  type RestoreContext,
  reinserted,
  updatedSettings,
  warningsOf,
} from "@strongroom/logical";
import { Networks } from "@strongroom/runtime";
import { keyLengthsOf } from "./allowed-keys.ts";
import { optionsOf, ROLE } from "./certificate-request.ts";
import { DEFAULT_REF } from "./issuer-rows.ts";
import { OPEN_ROLES } from "./open-roles.ts";
import { type CaRole, type OtpRole, portOf, ROLES, type Role, usesMountTtl } from "./role-row.ts";
import { readZeroAddressRoles, writeZeroAddressRoles, ZERO_ADDRESS_PATH } from "./zero-address-row.ts";

const SIGNERS = new Set(["default", "rsa-sha2-256", "rsa-sha2-512", "ssh-rsa"]);
const SSH_PORT = 22;
const NAME = /^\w(?:[\w.@-]*\w)?$/;

const text = (description: string) => ({ type: "string", description, default: "" }) as const;
const list = (description: string) => ({ ...text(description), size: "large", meaning: "comma-separated" }) as const;
const flag = (description: string) => ({ type: "bool", description, default: false }) as const;
const templated = (field: string) => flag(`If true, ${field} can contain templates such as {{identity.entity.name}}.`);

/** A read leaves out these, and the settings of the other type of role. */
const UNREAD = { secret: false } as const;
/** hvac sends these with every role, and does not expect a warning. */
const OBSOLETE = { ...text("Vault has removed dynamic keys."), ...UNREAD, lacking: "no-effect" } as const;

const USER_FIELDS = {
  default_user: list("The user of a request that names none."),
  default_user_template: templated("default_user"),
  allowed_users: list("The users that may be requested, separated by commas; * for all."),
  allowed_users_template: templated("allowed_users"),
};

const CA_FIELDS = {
  allowed_domains: list("ca: the domains of hosts that may be requested, separated by commas; * for all."),
  allowed_domains_template: templated("allowed_domains"),
  allow_bare_domains: flag("ca: Allow hosts with exactly the names in allowed_domains."),
  allow_subdomains: flag("ca: Allow hosts below allowed_domains."),
  allow_user_certificates: flag("ca: Allow certificates for users."),
  allow_host_certificates: flag("ca: Allow certificates for hosts."),
  allow_empty_principals: flag("ca: Allow certificates without names, which may be valid for every user."),
  allow_user_key_ids: flag("ca: Allow requests to set key_id."),
  issuer_ref: { type: "string", description: "ca: The id or name of the issuer that signs.", default: DEFAULT_REF },
  key_id_format: text("ca: The key_id, with {{token_display_name}}, {{role_name}} and {{public_key_hash}}."),
  ttl: {
    type: "duration",
    description: "ca: The lifetime of certificates; 0 for the mount's, but at most 8 hours for a user.",
    default: 0,
  },
  max_ttl: { type: "duration", description: "ca: The longest lifetime; 0 for the mount's.", default: 0 },
  not_before_duration: { type: "duration", description: "ca: How long before now a certificate begins.", default: 30 },
  allowed_critical_options: list(
    "ca: The critical options that may be requested, separated by commas. If empty, all that the role does not set.",
  ),
  allowed_extensions: list("ca: The extensions that may be requested, separated by commas; * for all."),
  default_critical_options: {
    type: "object",
    size: "medium",
    description:
      "ca: The critical options of each certificate. A request replaces only those in allowed_critical_options.",
  },
  default_extensions: {
    type: "object",
    size: "medium",
    description: "ca: The extensions of a request that names none.",
  },
  default_extensions_template: templated("a value of default_extensions"),
  allowed_user_key_lengths: { type: "object", description: "ca: The numbers of bits by type of key, such as rsa." },
  algorithm_signer: {
    ...text("ca: For a CA with an rsa key: rsa-sha2-256, rsa-sha2-512 or ssh-rsa."),
    choices: [...SIGNERS],
  },
} as const satisfies FieldSchemas;

const USE_MOUNT_TTL = {
  type: "bool",
  description:
    "ca: Without a ttl, user certificates last as long as the mount's leases, also beyond 8 hours. A write that omits it keeps it.",
} as const;

const FIELDS = {
  role: ROLE,
  key_type: {
    ...text("ca for certificates, or otp for one-time passwords."),
    meaning: "lower-case",
    choices: ["ca", "otp"],
  },
  ...USER_FIELDS,
  ...CA_FIELDS,
  use_mount_ttl: USE_MOUNT_TTL,
  cidr_list: { ...list("otp: The networks of the hosts, separated by commas."), ...UNREAD },
  exclude_cidr_list: { ...list("otp: Networks that are left out."), ...UNREAD },
  port: { type: "int", description: "otp: The port of sshd, for information.", default: SSH_PORT },
  key: OBSOLETE,
  admin_user: OBSOLETE,
  key_bits: OBSOLETE,
  install_script: { ...OBSOLETE, size: "medium" },
  key_option_specs: OBSOLETE,
} as const satisfies FieldSchemas;

type Given = Fields<typeof FIELDS>;
type Kept = Partial<Omit<CaRole, "key_type"> & Omit<OtpRole, "key_type"> & Pick<Role, "key_type">>;

export const pathRoles: PathDefinition = definePath({
  pattern: "roles/:role",
  object: { noun: "role", list: "roles" },
  openSettings: OPEN_ROLES,
  trash: { restore },
  form: {
    required: ["key_type"],
    common: [
      "cidr_list",
      "allow_user_certificates",
      "allow_host_certificates",
      "default_user",
      "allowed_users",
      "allowed_domains",
      "default_extensions",
      "ttl",
      "max_ttl",
    ],
    conditions: [
      { when: "key_type", is: ["ca"], fields: [...Object.keys(CA_FIELDS), "use_mount_ttl"] },
      { when: "key_type", is: ["otp"], fields: ["exclude_cidr_list", "cidr_list", "port"] },
    ],
  },
  rewrite: "whole",
  comparison: { uncompared: ["algorithm_signer", "use_mount_ttl"] },
  emptyIsAbsent: true,
  fields: FIELDS,
  operations: {
    read: ROLES.readOperation("Show the role.", roleName, (role) => ({ ...withMountTtl(role, usesMountTtl(role)) })),
    update: { summary: "Write the role. Fields that are not given get their default values.", handler: write },
    patch: { summary: "Change some fields of the role.", handler: write },
    delete: {
      summary: "Delete the role. Its certificates stay valid until they expire.",
      handler({ storage }, _request, given) {
        const name = roleName(given);
        ROLES.delete(storage, name);
        const others = readZeroAddressRoles(storage);
        if (others.includes(name))
          writeZeroAddressRoles(
            storage,
            others.filter((other) => other !== name),
          );
        return { kind: "empty" };
      },
    },
  },
  synopsis: "Manages roles.",
  description: "A role of the type ca signs keys; one of the type otp issues one-time passwords for hosts.",
});

export const pathRoleList: PathDefinition = definePath({
  pattern: "roles",
  fields: {},
  operations: {
    list: {
      summary: "List the roles.",
      async handler({ storage }) {
        const roles = await ROLES.all(storage);
        if (roles.length === 0) return { kind: "not-found" };
        const info = new Map(
          roles.map(([name, role]) => [
            name,
            { ...(role.key_type === "ca" && { issuer_ref: role.issuer_ref }), key_type: role.key_type },
          ]),
        );
        return { kind: "data", data: { key_info: info, keys: roles.map(([name]) => name) } };
      },
    },
  },
  synopsis: "Lists roles.",
  description: "The list contains the name of each role, with its type and issuer.",
});

export type NamedRoles = readonly (readonly [name: string, role: Role])[];

function roleName(given: Given): string {
  return given.get("role") ?? "";
}

function write({ storage }: RequestContext, { operation }: LogicalRequest, given: Given): LogicalResponse {
  const name = roleName(given);
  if (!NAME.test(name)) throw invalid("a role's name consists of letters, digits and _ . @ -");
  const stored = ROLES.read(storage, name);
  const patched = operation === "patch" ? Object.entries(ROLES.require(storage, name)) : [];
  const kept = Object.fromEntries(patched.filter(([field]) => !given.isNull(field as keyof typeof FIELDS)));
  const usesMount = given.get("use_mount_ttl") ?? (stored && usesMountTtl(stored)) ?? false;
  const role = withMountTtl(roleOf(given, kept), usesMount);
  ROLES.write(storage, name, role);
  return { kind: "empty", warnings: warningsOf("creds/", () => role.key_type === "otp" && portOf(role)) };
}

/** Only a role to which `use_mount_ttl` applies has the member. */
function withMountTtl(role: Role, isUsed = false): Role {
  return role.key_type === "ca" && usesMountTtl(role) !== undefined ? { ...role, use_mount_ttl: isUsed } : role;
}

/** `kept` has the stored values that stay unless the request gives others. */
function roleOf(given: Given, kept: Kept): Role {
  const type = given.get("key_type").toLowerCase() || (kept.key_type ?? "");
  if (type === "") throw invalid("missing key type: ca or otp");
  if (type === "ca") return caRole(given, kept);
  if (type === "otp") return otpRole(given, kept);
  throw invalid(
    type === "dynamic" ? "dynamic key type roles are no longer supported" : "invalid key type: use ca or otp",
  );
}

function caRole(given: Given, kept: Kept): CaRole {
  const options = (field: "default_critical_options" | "default_extensions") =>
    given.has(field) ? Object.fromEntries(optionsOf(given.get(field), field)) : (kept[field] ?? {});
  const settings = updatedSettings({ ...USER_FIELDS, ...CA_FIELDS }, kept, given);
  const lengths = given.get("allowed_user_key_lengths");
  // The row and its read have the members in the order of their names.
  const sorted = Object.entries(settings).sort(([a], [b]) => (a < b ? -1 : 1));
  const role: CaRole = {
    key_type: "ca",
    ...(Object.fromEntries<unknown>(sorted) as typeof settings),
    algorithm_signer: settings.algorithm_signer || "default",
    allowed_user_key_lengths: lengths ? keyLengthsOf(lengths) : (kept.allowed_user_key_lengths ?? {}),
    default_critical_options: options("default_critical_options"),
    default_extensions: options("default_extensions"),
  };
  if (!role.allow_user_certificates && !role.allow_host_certificates) {
    throw invalid("the role could sign nothing: turn on allow_user_certificates or allow_host_certificates");
  }
  if (!SIGNERS.has(role.algorithm_signer)) throw invalid(`unknown algorithm signer: use ${[...SIGNERS].join(", ")}`);
  if (role.ttl !== 0 && role.max_ttl !== 0 && role.ttl > role.max_ttl) {
    throw invalid("ttl is longer than max_ttl");
  }
  return role;
}

function otpRole(given: Given, kept: Kept): OtpRole {
  const { allowed_users, cidr_list, default_user, exclude_cidr_list, port } = FIELDS;
  const settings = updatedSettings({ allowed_users, cidr_list, default_user, exclude_cidr_list, port }, kept, given);
  const role: OtpRole = { key_type: "otp", ...settings, port: settings.port || SSH_PORT };
  if (role.default_user === "") throw invalid("missing default user");
  for (const field of ["cidr_list", "exclude_cidr_list"] as const) {
    const wrong = commaSeparated(role[field]).find((entry) => Networks.parse([entry]) === undefined);
    if (wrong === undefined) continue;
    const subject = field === "cidr_list" ? field : `${field} entry`;
    throw invalid(`failed to validate ${subject}: invalid CIDR address: ${wrong.slice(0, 64)}`);
  }
  return role;
}

/** The role returns to the zero-address list, which other roles share. */
function restore({ storage }: RestoreContext, deleted: DeletedRows, { role: name = "" }: Captures): readonly string[] {
  const lists = { before: readZeroAddressRoles(deleted), current: readZeroAddressRoles(storage) };
  deleted.putBack((path) => path !== ZERO_ADDRESS_PATH);
  if (lists.before.includes(name)) writeZeroAddressRoles(storage, reinserted(name, lists, String));
  return [];
}
