/** The kinds of objects in the mounts that every server has: `sys/`, `identity/` and `auth/token/`. */
import { DEFAULT_POLICY } from "@strongroom/policy";
import { isEditedDefault, withExplanations } from "../default-policy.ts";
import { casFor, policySettings } from "../policy-settings.ts";
import { inEffect, LIFETIMES, LOCKOUT, ownLockout, standardFor, tuningFor } from "./inherited.ts";
import { type Body, get, type Kind, pick, put, strings, type Write, without } from "./kind.ts";
import { command, differences, isSet, otherSettings, writeCommand } from "./settings.ts";

/** The settings of a mount that it does not inherit. */
const TUNING = [
  "listing_visibility",
  "token_type",
  "audit_non_hmac_request_keys",
  "audit_non_hmac_response_keys",
  "passthrough_request_headers",
  "allowed_response_headers",
];
const INHERITED = [...LIFETIMES, ...LOCKOUT];
/** The names of the inherited settings in the table of mounts. */
const INHERITABLE = [...LIFETIMES, "user_lockout_config"];

const mounts = (what: string, path: string): Kind => ({
  what,
  path,
  stage: "mount",
  id: "accessor",
  // Of the options, only the version of KV has an effect.
  computed: ["options", "own"],
  inherited: async (api, place, data) => ({ in_effect: await inEffect(api, place, data) }),
  body: (data) => {
    const config = (data["config"] ?? {}) as Body;
    const type = String(data["type"])
      .replace(/^ns_/, "")
      .replace(/^generic$/, "kv");
    const version = (data["options"] as Body | null)?.["version"] === "2" ? "2" : undefined;
    const tuning = Object.fromEntries(TUNING.map((name) => [name, config[name]]));
    if (tuning["token_type"] === "default-service" || type === "token") tuning["token_type"] = undefined;
    const lifetimes = { ...(data["in_effect"] as Body | undefined), own: pick(config, INHERITABLE) };
    return { type, version, ...pick(data, ["description", "local", "seal_wrap", "options"]), ...tuning, ...lifetimes };
  },
  own: ownOfMount,
  lost: ({ config }) => otherSettings((config ?? {}) as Body, [...TUNING, ...INHERITABLE, "force_no_cache"]),
  isDefault: (body) => ![...TUNING, ...INHERITABLE].some((name) => isSet(ownOfMount(body)[name])),
  write: writeMount,
});

function ownOfMount(body: Body): Body {
  return { ...without(body, INHERITED), ...(body["own"] as Body | undefined) };
}

/** A setting that the mount inherits at the source becomes its own here, if it would otherwise have another effect. */
async function writeMount({ target, item, body, found }: Write): Promise<void> {
  const changed = TUNING.filter((name) => isSet(body[name]) || isSet(found?.body[name]));
  const cleared = (name: string): unknown =>
    /keys|headers/.test(name) ? [] : name === "token_type" ? "default-service" : "";
  const config = Object.fromEntries(changed.map((name) => [name, body[name] ?? cleared(name)]));
  const unlike = (settings: Body): readonly string[] => differences(settings, pick(body, INHERITED));
  const correcting = (settings: Body): Body => {
    const names = unlike(settings);
    // The maximum also caps the default, so the two change together.
    return tuningFor(body, names.some((name) => LIFETIMES.includes(name)) ? [...names, ...LIFETIMES] : names);
  };
  if (found !== undefined) {
    await put(target, `${item.path}/tune`, { ...config, ...correcting(found.body), ...pick(body, ["description"]) });
    return;
  }
  const own = ownOfMount(item.body);
  const named = [
    ...LIFETIMES.filter((name) => isSet(own[name])),
    ...Object.keys(ownLockout(own["user_lockout_config"])),
  ];
  await put(target, item.path, {
    ...without(body, [...TUNING, ...INHERITED, "version"]),
    options: item.body["options"] ?? {},
    config: { ...config, ...tuningFor(body, [...named, ...unlike(standardFor(body))]) },
  });
  const correction = correcting(await inEffect(target, item, (await get(target, item.path)) ?? {}));
  if (isSet(correction)) await put(target, `${item.path}/tune`, correction);
}

export const MOUNTS: Kind = mounts("mounts", "mounts/");
export const AUTH_MOUNTS: Kind = mounts("auth methods", "auth/");

export const NAMESPACES: Kind = {
  what: "namespaces",
  path: "namespaces/",
  stage: "namespace",
  body: (data) => pick(data, ["custom_metadata"]),
  write: async ({ target, item, body, found }) => {
    const removed = Object.keys(found?.body["custom_metadata"] ?? {}).map((name) => [name, null]);
    const metadata = { ...Object.fromEntries(removed), ...(body["custom_metadata"] as Body | null) };
    const method = found === undefined ? "PUT" : "PATCH";
    await target.call({ method, path: item.path, body: JSON.stringify({ custom_metadata: metadata }) });
  },
};

export const POLICY: Kind = {
  what: "policies",
  path: "policies/acl/",
  stage: "identity",
  // Settings that the source has removed are compared too.
  body: (data) => ({
    policy: data["name"] === DEFAULT_POLICY ? withExplanations(String(data["policy"])) : data["policy"],
    expiration: "",
    cas_required: false,
    ...policySettings(data),
  }),
  isDefault: ({ policy, ...settings }, name) =>
    name === DEFAULT_POLICY && !isEditedDefault(String(policy)) && otherSettings(settings, []).length === 0,
  condition: casFor,
};

const lacking = (what: string, path: string, more?: Partial<Kind>): Kind => ({
  what,
  path,
  obstacle: () => "Strongroom has none",
  ...more,
});
const last = (what: string, path: string, more?: Partial<Kind>): Kind => ({
  what,
  path,
  stage: "last",
  clusterWide: true,
  ...more,
});

export const SYSTEM_KINDS: readonly Kind[] = [
  { what: "password policies", path: "policies/password/", stage: "identity" },
  lacking("Sentinel policies of endpoints", "policies/egp/", { stage: "identity", restricts: true }),
  lacking("Sentinel policies of roles", "policies/rgp/", { stage: "identity", restricts: true }),
  lacking("MFA methods of policies", "mfa/method/", { clusterWide: true }),
  lacking("workflows", "workflows/manage/"),
  last("audited request headers", "config/auditing/request-headers/", {
    table: ({ headers }) => (headers ?? {}) as Readonly<Record<string, Body>>,
  }),
  last("audit devices", "audit/", {
    table: (data) => data as Readonly<Record<string, Body>>,
    body: (data) => without(data, ["path"]),
    obstacle: (body, { path }) =>
      body["type"] === "file"
        ? undefined
        : `It sends to another system. Enable it at the cut-over: ${command("audit", "enable", `-path=${path.split("/").slice(2).join("/")}`, String(body["type"]))} OPTIONS`,
  }),
  last("CORS settings", "config/cors", {
    // Each server adds the headers of its own API.
    body: (data) => ({
      ...data,
      allowed_headers: strings(data["allowed_headers"]).filter(
        (name) => !/^(?:x-vault-|x-strongroom-|x-requested-with$|content-type$|authorization$)/i.test(name),
      ),
    }),
    isDefault: ({ enabled }) => enabled !== true,
  }),
  last("headers of the user interface", "config/ui/headers/", {
    body: ({ value, values }) => ({ values: values ?? [value] }),
  }),
  last("autopilot settings", "storage/raft/autopilot/configuration", {
    isDefault: (body) => body["cleanup_dead_servers"] !== true && Number(body["min_quorum"]) <= 3,
  }),
  last("settings of quotas", "quotas/config", {
    // The paths that are exempt by default differ between servers. They lie below sys/, and include sys/unseal.
    isDefault: (body) => {
      const paths = strings(body["rate_limit_exempt_paths"]).map((path) => path.replace(/^\/?(?:v1\/)?/, ""));
      const areOwn =
        paths.length === 0 || (paths.includes("sys/unseal") && paths.every((path) => path.startsWith("sys/")));
      return areOwn && !Object.values(body).includes(true);
    },
  }),
  last("lease count quotas", "quotas/lease-count/", { computed: ["counter"] }),
  last("rate limit quotas", "quotas/rate-limit/"),
];

const identity = (what: string, path: string, key: (body: Body) => unknown, more: Partial<Kind>): Kind => ({
  what,
  path: `${path}/id/`,
  stage: "identity",
  id: "id",
  byId: { path, key },
  ...more,
});
const byName = ({ name }: Body): string => String(name).toLowerCase();
const byAlias = (body: Body): unknown => [body["mount_accessor"], body["name"]];
const ALIAS = ["name", "mount_accessor", "canonical_id"];

export const ENTITIES: Kind = identity("entities", "entity", byName, {
  computed: ["made_by_login"],
  withId: { path: "import/entity", fields: ["name", "disabled"] },
  body: (data) => ({ ...pick(data, ["name", "metadata", "policies", "disabled"]), made_by_login: isMadeByLogin(data) }),
});

/** True if the entity is as a login has created it. */
function isMadeByLogin(data: Body): boolean {
  const [alias, another] = (data["aliases"] ?? []) as readonly Body[];
  const settings = [alias?.["custom_metadata"], ...["metadata", "policies", "disabled"].map((name) => data[name])];
  const isNew = /^entity_[0-9a-f]{8}$/.test(String(data["name"])) && data["creation_time"] === data["last_update_time"];
  return isNew && alias !== undefined && another === undefined && !settings.some(isSet);
}

export const GROUPS: Kind = identity("groups", "group", byName, {
  // Logins decide the members of an external group.
  computed: ["login_members"],
  withId: { path: "import/group", fields: ["name", "type"] },
  body: (data) => ({
    ...pick(data, ["name", "type", "metadata", "policies", "member_group_ids"]),
    [data["type"] === "external" ? "login_members" : "member_entity_ids"]: data["member_entity_ids"],
  }),
});

export const ENTITY_ALIASES: Kind = identity("entity aliases", "entity-alias", byAlias, {
  stage: "alias",
  computed: ["metadata"],
  body: (data) => pick(data, [...ALIAS, "custom_metadata", "metadata"]),
});

export const GROUP_ALIASES: Kind = identity("group aliases", "group-alias", byAlias, {
  stage: "alias",
  body: (data) => pick(data, ALIAS),
});

export const ENFORCEMENTS: Kind = {
  what: "MFA login enforcements",
  path: "mfa/login-enforcement/",
  stage: "identity",
  computed: ["settings_digest"],
};

const mfa = (type: string, keyField: string, more: Partial<Kind>): Kind => ({
  what: "MFA methods",
  path: `mfa/method/${type}/`,
  stage: "identity",
  id: "id",
  byId: { path: `mfa/method/${type}`, key: (body) => body["method_name"] || body[keyField] },
  body: ({ name, pushinfo, ...data }) => ({
    ...without(data, ["integration_key", "secret_key", "api_token", "mount_accessor"]),
    method_name: name,
    ...(pushinfo !== undefined && { push_info: pushinfo }),
  }),
  ...more,
});

export const IDENTITY_KINDS: readonly Kind[] = [
  ENTITIES,
  GROUPS,
  mfa("totp", "issuer", {
    credential: (_body, { mount, name }) =>
      `Each user enrols again: ${command("write", `${mount}mfa/method/totp/admin-generate`, `method_id=${name}`, "entity_id=ID")}`,
  }),
  mfa("duo", "api_hostname", {
    secrets: () => ["integration_key", "secret_key"],
    placeholders: true,
    replacesAll: true,
  }),
  mfa("okta", "org_name", { secrets: () => ["api_token"], placeholders: true, replacesAll: true }),
  mfa("pingid", "org_alias", {
    computed: ["use_signature", "idp_url", "org_alias", "admin_url", "authenticator_url"],
    obstacle: (body, { mount }) =>
      `Its settings file is secret. Create the method, and import again: ${writeCommand(`${mount}mfa/method/pingid`, pick(body, ["method_name", "username_format"]), ["settings_file_base64"])}`,
  }),
  ENFORCEMENTS,
  ENTITY_ALIASES,
  GROUP_ALIASES,
  { what: "OIDC settings", path: "oidc/config" },
  {
    what: "OIDC keys",
    path: "oidc/key/",
    isDefault: (body, name) =>
      name === "default" &&
      JSON.stringify([
        body["algorithm"],
        body["allowed_client_ids"],
        body["rotation_period"],
        body["verification_ttl"],
      ]) === '["RS256",["*"],86400,86400]',
  },
  { what: "OIDC roles", path: "oidc/role/" },
  { what: "OIDC scopes", path: "oidc/scope/" },
  { what: "OIDC assignments", path: "oidc/assignment/", isDefault: (_body, name) => name === "allow_all" },
  {
    what: "OIDC clients",
    path: "oidc/client/",
    id: "client_id",
    // OpenBao names the only flow that Vault and Strongroom have.
    body: (data) => without(data, ["client_id", "client_secret", "authorization_code"]),
    obstacle: (body) =>
      body["client_credentials"] === true ? "Strongroom has no flow of client credentials" : undefined,
    credential: (_body, { path }) => `Give the application its new client ID and secret: ${command("read", path)}`,
  },
  {
    what: "OIDC providers",
    path: "oidc/provider/",
    // A provider without an issuer shows the address of its server, as the provider `default` does.
    more: async (read, _name, { issuer }) => {
      const own = (await read("oidc/provider/default"))?.["issuer"];
      const [origin, ownOrigin] = [issuer, own].map((url) => URL.parse(String(url))?.origin);
      return { issuer: origin === ownOrigin ? "" : origin };
    },
    isDefault: (body, name) =>
      name === "default" && strings(body["allowed_client_ids"]).join() === "*" && !isSet(body["scopes_supported"]),
  },
];

export const TOKEN_ROLES: Kind = { what: "token roles", path: "roles/", stage: "login" };
