/** The settings of a mount for creating and for tuning it, and how they are parsed. */

import { isAuthMount, type MountEntry, TOKEN_MOUNT } from "@strongroom/core/mounts";
import {
  type FieldElement,
  type FieldSchema,
  type FieldSchemas,
  type Fields,
  invalidField,
  type JsonNode,
  type Meaning,
  noEffect,
  objectFields,
  parseDuration,
  type UserLockout,
  unusedSettings,
} from "@strongroom/logical";

const LOCKOUT_FIELDS = {
  lockout_threshold: { type: "int", description: "Failed logins until a user or role is locked out." },
  lockout_duration: { type: "duration", description: "Duration of a lockout." },
  lockout_counter_reset: {
    type: "duration",
    aliases: ["lockout_counter_reset_duration"],
    description: "Time without a failed login after which the count is reset.",
  },
  lockout_counter_reset_duration: {
    type: "duration",
    description: "The same, with the name that Vault's clients send.",
  },
  lockout_disable: { type: "bool", description: "Disable lockouts." },
} as const satisfies FieldSchemas;

/** "system" is 0, and the empty text changes nothing. */
const leaseSeconds = (text: string): FieldElement => (text === "system" ? 0 : (parseDuration(text) ?? text));

export const PLUGIN_VERSION: FieldSchema & { readonly type: "string" } = {
  type: "string",
  description:
    "The version of a plugin in the catalog. A new mount has the newest by default, or else the built-in type.",
};

/** Tuning reads these from the body itself, mounting from its member `config`. */
export const CONFIG_FIELDS = {
  default_lease_ttl: {
    type: "json",
    meaning: leaseSeconds as Meaning,
    description: 'Default TTL of leases; "system" resets it to the system\'s, "" does not change it.',
  },
  max_lease_ttl: {
    type: "json",
    meaning: leaseSeconds as Meaning,
    description: 'Maximum TTL of leases; "system" resets it to the system\'s, "" does not change it.',
  },
  force_no_cache: {
    type: "bool",
    lacking: "no-effect",
    description: "There is no cache to disable.",
  },
  trim_request_trailing_slashes: {
    type: "bool",
    description: "Take a write to a path that ends in a slash as one to the path without it.",
  },
  listing_visibility: {
    type: "string",
    choices: ["hidden", "unauth"],
    description: '"unauth" lists the mount for clients without a token; otherwise "hidden" or "".',
  },
  passthrough_request_headers: {
    type: "comma-string-slice",
    meaning: "lower-case",
    description: "Request headers that are passed to the engine; tokens never are.",
  },
  allowed_response_headers: {
    type: "comma-string-slice",
    meaning: "lower-case",
    description: "Response headers that the engine can set.",
  },
  audit_non_hmac_request_keys: {
    type: "comma-string-slice",
    description: "Request fields that are audited in clear text.",
  },
  audit_non_hmac_response_keys: {
    type: "comma-string-slice",
    description: "Response fields that are audited in clear text.",
  },
  token_type: {
    type: "string",
    choices: ["default-service", "default-batch", "service", "batch"],
    description: "The token type of an auth method: service, batch, default-service, default-batch.",
  },
  user_lockout_config: {
    type: "object",
    members: LOCKOUT_FIELDS as FieldSchemas,
    description:
      "The lockout settings of an auth method: lockout_threshold, lockout_duration, lockout_counter_reset (or lockout_counter_reset_duration), lockout_disable.",
  },
  allowed_managed_keys: noEffect("comma-string-slice", "There are no managed keys.") as FieldSchema,
  delegated_auth_accessors: noEffect(
    "comma-string-slice",
    "No engine passes a login on to an auth method.",
  ) as FieldSchema,
  identity_token_key: noEffect("string", "Only workload identity federation uses it.") as FieldSchema,
} as const;

/** The mount's entry keeps their values, so that they read back. */
const UNUSED_FIELDS = Object.fromEntries(
  Object.entries<FieldSchema>(CONFIG_FIELDS).filter(([, field]) => field.lenient),
);

const VISIBILITIES: readonly MountEntry["listingVisibility"][] = ["", "hidden", "unauth"];
const MAX_LIST = 100;
/** RFC 9110 §5.6.2. */
const HEADER_NAME = /^[!#$%&'*+.^_`|~0-9A-Za-z-]+$/;
const MAX_ITEM_LENGTH = 256;

type ConfigFields = Fields<typeof CONFIG_FIELDS>;
type HeaderList = "passthrough_request_headers" | "allowed_response_headers";

/** `entry` with the settings in `config`; the others are unchanged. Throws `LogicalError`. */
export function withConfig(entry: MountEntry, config: ConfigFields): MountEntry {
  const visibility = config.get("listing_visibility");
  const changed: MountEntry = {
    ...entry,
    defaultLeaseTtlSeconds: leaseTtl(config, "default_lease_ttl") ?? entry.defaultLeaseTtlSeconds,
    maxLeaseTtlSeconds: leaseTtl(config, "max_lease_ttl") ?? entry.maxLeaseTtlSeconds,
    forceNoCache: config.get("force_no_cache") ?? entry.forceNoCache,
    trimsSlashes: config.get("trim_request_trailing_slashes") ?? entry.trimsSlashes,
    listingVisibility:
      visibility === undefined
        ? entry.listingVisibility
        : oneOf(VISIBILITIES, visibility, `invalid listing_visibility ${visibility}: it is "hidden" or "unauth"`),
    passthroughRequestHeaders: headerNames(config, "passthrough_request_headers") ?? entry.passthroughRequestHeaders,
    allowedResponseHeaders: headerNames(config, "allowed_response_headers") ?? entry.allowedResponseHeaders,
    auditNonHmacRequestKeys: list(config, "audit_non_hmac_request_keys") ?? entry.auditNonHmacRequestKeys,
    auditNonHmacResponseKeys: list(config, "audit_non_hmac_response_keys") ?? entry.auditNonHmacResponseKeys,
    unusedSettings: unusedSettings(UNUSED_FIELDS, entry.unusedSettings, config),
    ...authConfig(entry, config),
  };
  if (changed.maxLeaseTtlSeconds !== 0 && changed.defaultLeaseTtlSeconds > changed.maxLeaseTtlSeconds) {
    throw invalidField("given default lease TTL greater than given max lease TTL");
  }
  return changed;
}

function authConfig(entry: MountEntry, config: ConfigFields): Pick<MountEntry, "tokenType" | "userLockout"> {
  const { tokenType, userLockout } = entry;
  const type = config.get("token_type") ?? "";
  const given = config.get("user_lockout_config");
  const lockout = given?.members().length === 0 ? undefined : given;
  if (!isAuthMount(entry)) {
    if (type === "" && lockout === undefined) return { tokenType, userLockout };
    throw invalidField("token_type and user_lockout_config are for auth methods only");
  }
  if (type !== "" && entry.path === TOKEN_MOUNT.path) {
    // Clients choose the type of each token themselves.
    throw invalidField("auth/token has no token_type: each request or token role chooses the type");
  }
  return {
    tokenType:
      type === "" ? tokenType : oneOf(CONFIG_FIELDS.token_type.choices, type, `invalid value for "token_type"`),
    userLockout: lockout === undefined ? userLockout : { ...userLockout, ...readLockout(lockout) },
  };
}

function readLockout(node: JsonNode): UserLockout {
  const { fields, unknown } = objectFields(LOCKOUT_FIELDS, node);
  if (unknown.length > 0) throw invalidField("user_lockout_config has a member that is not known");
  const thresholdCount = fields.get("lockout_threshold");
  const durationSeconds = fields.get("lockout_duration");
  const counterResetSeconds = fields.get("lockout_counter_reset_duration") ?? fields.get("lockout_counter_reset");
  const disabled = fields.get("lockout_disable");
  if (thresholdCount !== undefined && thresholdCount < 0) throw invalidField("lockout_threshold must not be negative");
  return {
    ...(thresholdCount === undefined ? {} : { thresholdCount }),
    ...(durationSeconds === undefined ? {} : { durationSeconds }),
    ...(counterResetSeconds === undefined ? {} : { counterResetSeconds }),
    ...(disabled === undefined ? {} : { disabled }),
  };
}

/**
 * In seconds, 0 for the system's default. Vault's clients send "" for a TTL that the user did not set, so it changes
 * nothing: a new mount keeps 0, and a tuned one keeps its limits.
 */
function leaseTtl(config: ConfigFields, name: "default_lease_ttl" | "max_lease_ttl"): number | undefined {
  const node = config.get(name);
  if (node === undefined) return undefined;
  const text = node.asString() ?? node.asNumberText() ?? "?";
  if (text === "") return undefined;
  if (text === "system") return 0;
  const seconds = parseDuration(text);
  if (seconds === undefined || seconds < 0) throw invalidField(`${name} must be a duration`);
  return seconds;
}

function list(
  config: ConfigFields,
  name: HeaderList | "audit_non_hmac_request_keys" | "audit_non_hmac_response_keys",
): readonly string[] | undefined {
  const items = config.get(name);
  if (items === undefined) return undefined;
  const kept = [...new Set(items.filter((item) => item !== ""))];
  if (kept.length > MAX_LIST || kept.some((item) => item.length > MAX_ITEM_LENGTH)) {
    throw invalidField(`${name} holds at most ${MAX_LIST} names of ${MAX_ITEM_LENGTH} characters`);
  }
  return kept;
}

function headerNames(config: ConfigFields, name: HeaderList): readonly string[] | undefined {
  const names = list(config, name);
  if (names?.every((item) => HEADER_NAME.test(item)) === false) throw invalidField(`${name} holds names of headers`);
  return names;
}

function oneOf<const T extends string>(choices: readonly T[], value: string, problem: string): T {
  const choice = choices.find((candidate) => candidate === value);
  if (choice === undefined) throw invalidField(problem);
  return choice;
}
