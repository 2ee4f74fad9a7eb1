/**
 * The kinds of objects in the mounts that every server has: `sys/`, `identity/` and `auth/token/`. They come from the
 * catalogue. This file adds their order, their IDs, and what Vault's API needs.
 */
import { backendOf, CATALOGUE } from "@strongroom/catalogue";
import { RemoteError } from "@strongroom/client/commands";
import { bareCrAsBlank } from "@strongroom/hcl";
import { isOffboarded, OFFBOARDED } from "@strongroom/logical/bridge";
import { DEFAULT_POLICY } from "@strongroom/policy";
import { present } from "@strongroom/runtime";
import { isEditedDefault, withExplanations } from "../default-policy.ts";
import type { PacedApi } from "../paced-api.ts";
import { casFor, policySettings } from "../policy-settings.ts";
import { kindsOf, type Particulars } from "./declared-kinds.ts";
import { inEffect, LIFETIMES, LOCKOUT, ownLockout, standardFor, tuningFor } from "./inherited.ts";
import { type Body, get, type Item, type Kind, pick, put, strings, type Write, without } from "./kind.ts";
import { command, differences, isSet, otherSettings, writeCommand } from "./settings.ts";
import { policiesOfRole, reachOfEnforcement } from "./vault-behaviour.ts";

/** The settings of a mount that it does not inherit. */
const TUNING = [
  "listing_visibility",
  "token_type",
  "audit_non_hmac_request_keys",
  "audit_non_hmac_response_keys",
  "passthrough_request_headers",
  "allowed_response_headers",
  "trim_request_trailing_slashes",
];
const INHERITED = [...LIFETIMES, ...LOCKOUT];
/** The names of the inherited settings in the table of mounts. */
const INHERITABLE = [...LIFETIMES, "user_lockout_config"];

/** The members of a mount's `config` that are declared to have no effect here. */
const WITHOUT_EFFECT = (kindsAt("sys/").find(({ path }) => path === "mounts/")?.harmless ?? []).map((name) =>
  name.replace(/^config\./, ""),
);

const mounts = (what: string, path: string): Kind => ({
  what,
  path,
  stage: "mount",
  id: "accessor",
  takesId: true,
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
  harmless: WITHOUT_EFFECT,
  lost: ({ config }) => otherSettings((config ?? {}) as Body, [...TUNING, ...INHERITABLE, "force_no_cache"]),
  isDefault: (body) =>
    ![...TUNING, ...INHERITABLE].some((name) => name !== "listing_visibility" && isSet(ownOfMount(body)[name])),
  needs: ({ kind, path }, found) => {
    const capabilities = kind === AUTH_MOUNTS ? ["update", "sudo"] : ["update"];
    return [{ operation: "update", path: found === undefined ? path : `${path}/tune`, capabilities }];
  },
  write: writeMount,
});

function ownOfMount(body: Body): Body {
  return { ...without(body, INHERITED), ...(body["own"] as Body | undefined) };
}

/** A setting that the mount inherits at the source becomes its own here, if it would otherwise have another effect. */
async function writeMount({ target, item, body, found, keptId }: Write): Promise<void> {
  const changed = TUNING.filter((name) => isSet(body[name]) || isSet(found?.body[name]));
  const cleared = (name: string): unknown =>
    /keys|headers/.test(name) ? [] : name === "token_type" ? "default-service" : name.startsWith("trim_") ? false : "";
  const config = Object.fromEntries(changed.map((name) => [name, body[name] ?? cleared(name)]));
  const correcting = (settings: Body): Body => {
    const names = differences(settings, pick(body, INHERITED));
    // The maximum also caps the default, so the two change together.
    return tuningFor(body, names.some((name) => LIFETIMES.includes(name)) ? [...names, ...LIFETIMES] : names);
  };
  if (found !== undefined) {
    await put(target, `${item.path}/tune`, { ...config, ...correcting(found.body), ...pick(body, ["description"]) });
    return;
  }
  await put(target, item.path, { ...newMount(item), ...keptId });
  const correction = correcting(await inEffect(target, item, (await get(target, item.path)) ?? {}));
  if (isSet(correction)) await put(target, `${item.path}/tune`, correction);
}

/** Returns the request that creates a mount. */
export function newMount({ body, plugin }: Item): Body {
  const own = ownOfMount(body);
  const named = [
    ...LIFETIMES.filter((name) => isSet(own[name])),
    ...Object.keys(ownLockout(own["user_lockout_config"])),
  ];
  const inherited = tuningFor(body, [...named, ...differences(standardFor(body), pick(body, INHERITED))]);
  const config = { ...pick(body, otherSettings(pick(body, TUNING), [])), ...inherited };
  return {
    ...pick(body, ["type", "description", "local", "seal_wrap"]),
    options: body["options"] ?? {},
    config,
    ...(plugin && { plugin_version: plugin.version, imported_backend_uuid: plugin.backendUuid }),
  };
}

export const MOUNTS: Kind = mounts("mounts", "mounts/");
export const AUTH_MOUNTS: Kind = mounts("auth methods", "auth/");

export const NAMESPACES: Kind = {
  what: "namespaces",
  path: "namespaces/",
  stage: "namespace",
  body: (data) => pick(data, ["custom_metadata"]),
  needs: ({ path }, found) => [{ operation: found === undefined ? "update" : "patch", path }],
  write: async ({ target, item, body, found }) => {
    const removed = Object.keys(found?.body["custom_metadata"] ?? {}).map((name) => [name, null]);
    const metadata = { ...Object.fromEntries(removed), ...(body["custom_metadata"] as Body | null) };
    const method = found === undefined ? "PUT" : "PATCH";
    await target.call({ method, path: item.path, body: JSON.stringify({ custom_metadata: metadata }) });
  },
};

/** In a stored policy a bare CR is a blank. A write would make it end a comment, and so turn the rest into rules. */
function policyText({ name, policy }: Body): unknown {
  if (typeof policy !== "string") return policy;
  const text = bareCrAsBlank(policy);
  return name === DEFAULT_POLICY ? withExplanations(text) : text;
}

export const POLICY: Kind = {
  what: "policies",
  path: "policies/acl/",
  stage: "identity",
  // Settings that the source has removed are compared too.
  body: (data) => ({
    policy: policyText(data),
    expiration: "",
    cas_required: false,
    ...policySettings(data),
  }),
  isDefault: ({ policy, ...settings }, name) =>
    name === DEFAULT_POLICY && !isEditedDefault(String(policy)) && otherSettings(settings, []).length === 0,
  extraFields: ({ target, item, body }) => casFor(target, item.path, body),
};

function kindsAt(mount: string, particulars: Particulars = {}): readonly Kind[] {
  return kindsOf(
    present(backendOf(CATALOGUE, { category: "system", type: mount }), `${mount} is declared`),
    particulars,
  );
}

const lacking = (what: string, more?: Partial<Kind>): Partial<Kind> => ({
  what,
  obstacle: () => "Strongroom has none",
  ...more,
});

export const SYSTEM_KINDS: readonly Kind[] = kindsAt("sys/", {
  // These are read by themselves.
  ...Object.fromEntries([MOUNTS, AUTH_MOUNTS, NAMESPACES, POLICY].map(({ path }) => [path, null])),
  "policies/password/": { stage: "identity" },
  "protections/": { stage: "last", isOptional: true },
  "shares/": { stage: "last", isOptional: true },
  "policies/egp/": lacking("Sentinel policies of endpoints", { stage: "identity", restricts: true }),
  "policies/rgp/": lacking("Sentinel policies of roles", { stage: "identity", restricts: true }),
  "mfa/method/": lacking("MFA methods of policies", { clusterWide: true }),
  "workflows/manage/": lacking("workflows"),
  "config/auditing/request-headers/": {
    table: ({ headers }) => (headers ?? {}) as Readonly<Record<string, Body>>,
    builtIn: ["correlation-id", "x-correlation-id", "user-agent"],
  },
  "audit/": {
    keepsNamesake: true,
    table: (data) => data as Readonly<Record<string, Body>>,
    body: (data) => without(data, ["path"]),
    async trial(target, { options }) {
      const body = JSON.stringify({ file_path: (options as Body | null)?.["file_path"] });
      await target.call({ method: "PUT", path: "sys/audit-test", body }, [403, 404]);
    },
    obstacle: ({ type, options }, { name }) => {
      // The address and the headers of an HTTP device may have credentials.
      const words = Object.entries(options ?? {}).map((pair) =>
        pair.join("=").replace(/^(uri|headers)=.+/s, "$1=@FILE"),
      );
      const enable = command("audit", "enable", `-path=${name}`, String(type), ...words);
      return type === "file" ? undefined : `It sends to another system. Just before the cut-over: ${enable}`;
    },
  },
  "member-unseal": { isDefault: ({ enabled }) => enabled !== true },
  "trash/config": { isDefault: ({ retention }) => retention === 7 * 86_400 },
  "rotate/config": {
    isOptional: true,
    // The default number of encryptions differs between servers.
    isDefault: (body) => body["enabled"] === true && !isSet(body["interval"]) && Number(body["max_operations"]) > 3e9,
  },
  "config/cors": {
    // Each server adds the headers of its own API.
    body: (data) => ({
      ...data,
      allowed_headers: strings(data["allowed_headers"]).filter(
        (name) => !/^(?:x-vault-|x-strongroom-|x-requested-with$|content-type$|authorization$)/i.test(name),
      ),
    }),
    isDefault: ({ enabled }) => enabled !== true,
    isOff: ({ enabled }) => enabled !== true,
  },
  "config/ui/headers/": { body: ({ value, values }) => ({ values: values ?? [value] }) },
  "storage/raft/autopilot/configuration": {
    isDefault: (body) => body["cleanup_dead_servers"] !== true && Number(body["min_quorum"]) <= 3,
  },
  "quotas/config": {
    // The paths that are exempt by default differ between servers. They lie below sys/, and include sys/unseal.
    isDefault: (body) => {
      const paths = strings(body["rate_limit_exempt_paths"]).map((path) => path.replace(/^\/?(?:v1\/)?/, ""));
      const areOwn =
        paths.length === 0 || (paths.includes("sys/unseal") && paths.every((path) => path.startsWith("sys/")));
      return areOwn && !Object.values(body).includes(true);
    },
  },
});

export const SHARES: Kind = present(
  SYSTEM_KINDS.find(({ path }) => path === "shares/"),
  "sys/shares is declared",
);

export const PROTECTIONS: Kind = present(
  SYSTEM_KINDS.find(({ path }) => path === "protections/"),
  "sys/protections is declared",
);

const byId = (path: string, key: (body: Body) => unknown, more: Partial<Kind>): Partial<Kind> => ({
  stage: "identity",
  id: "id",
  byId: { path, key },
  ...more,
});
const byName = ({ name }: Body): string => String(name).toLowerCase();
const byAlias = (body: Body): unknown => [body["mount_accessor"], body["name"]];
const DEFAULT_KEY = { algorithm: "RS256", allowed_client_ids: ["*"], rotation_period: "24h", verification_ttl: "24h" };
const ALIAS = ["name", "mount_accessor", "canonical_id"];

/** True if the entity is as a login has created it. */
function isMadeByLogin(data: Body): boolean {
  const [alias, another] = (data["aliases"] ?? []) as readonly Body[];
  // Only a login writes `metadata`. One that creates the alias also gives it the role's `alias_metadata`.
  const isOfRole = isSet(alias?.["metadata"]) && alias?.["creation_time"] === alias?.["last_update_time"];
  const custom = isOfRole ? undefined : alias?.["custom_metadata"];
  const settings = [custom, ...["metadata", "policies", "disabled"].map((name) => data[name])];
  const isNew = /^entity_[0-9a-f]{8}$/.test(String(data["name"])) && data["creation_time"] === data["last_update_time"];
  return isNew && alias !== undefined && another === undefined && !settings.some(isSet);
}

/** Reads the entity of an item again, because its client may have been offboarded since the import began. */
async function refuseLeaver(target: PacedApi, { mount, id, body }: Item): Promise<void> {
  const entityId = (body["canonical_id"] as string | undefined) ?? id;
  if (isOffboarded(await get(target, `${mount}entity/id/${entityId}`)))
    throw new RemoteError("its client was offboarded here", 409);
}

const mfa = (type: string, keyField: string, more?: Partial<Kind>): Particulars => ({
  [`mfa/method/${type}/`]: byId(`mfa/method/${type}`, (body) => body["method_name"] || body[keyField], {
    what: "MFA methods",
    takesId: true,
    body: ({ name, pushinfo, ...data }) => ({
      ...without(data, ["integration_key", "secret_key", "api_token", "mount_accessor"]),
      method_name: name,
      ...(pushinfo !== undefined && { push_info: pushinfo }),
    }),
    ...more,
  }),
});

/** An object may refer to those before it. */
export const IDENTITY_KINDS: readonly Kind[] = kindsAt("identity/", {
  "entity/id/": byId("entity", byName, {
    computed: ["made_by_login", "offboarded", "settings_digest"],
    withId: { path: "import/entity", fields: ["name", "disabled"] },
    body: (data) => ({
      ...pick(data, ["name", "policies", "disabled", "settings_digest"]),
      metadata: without((data["metadata"] ?? {}) as Body, [OFFBOARDED]),
      made_by_login: isMadeByLogin(data),
      offboarded: isOffboarded(data),
    }),
    // A write must not undo an offboarding that came after the read.
    extraFields: ({ found }) => ({ cas: found?.body["settings_digest"] }),
    allowDeletion: refuseLeaver,
  }),
  "group/id/": byId("group", byName, {
    // Logins decide the members of an external group.
    computed: ["login_members", "temporary_members"],
    withId: { path: "import/group", fields: ["name", "type"] },
    body: (data) => ({
      ...pick(data, [
        "name",
        "type",
        "metadata",
        "policies",
        "member_group_ids",
        "required_approvals",
        "max_access_ttl",
      ]),
      approver_group_ids: data["approver_group_ids"] ?? [],
      temporary_members: data["temporary_members"],
      [data["type"] === "external" ? "login_members" : "member_entity_ids"]: data["member_entity_ids"],
    }),
  }),
  ...mfa("totp", "issuer", {
    credential: (_body, { mount, name }) =>
      `Each user enrols again: ${command("write", `${mount}mfa/method/totp/admin-generate`, `method_id=${name}`, "entity_id=ID")}`,
  }),
  ...mfa("duo", "api_hostname"),
  ...mfa("okta", "org_name"),
  ...mfa("pingid", "org_alias", {
    computed: ["use_signature", "idp_url", "org_alias", "admin_url", "authenticator_url"],
    obstacle: (body, { mount }) =>
      `Its settings file is secret. Create the method, and import again: ${writeCommand(`${mount}mfa/method/pingid`, pick(body, ["method_name", "username_format"]), ["settings_file_base64"])}`,
  }),
  "mfa/login-enforcement/": { stage: "identity", inherited: reachOfEnforcement },
  "entity-alias/id/": byId("entity-alias", byAlias, {
    what: "entity aliases",
    takesId: true,
    stage: "alias",
    computed: ["metadata"],
    body: (data) => pick(data, [...ALIAS, "custom_metadata", "metadata", "external_id", "issuer"]),
    // Templates make paths of the name, so it must keep its capitals.
    extraFields: ({ body: { name } }) => (name === String(name).toLowerCase() ? {} : { keep_case: true }),
    check: ({ target, found }) => refuseLeaver(target, found),
    allowDeletion: refuseLeaver,
  }),
  "group-alias/id/": byId("group-alias", byAlias, {
    what: "group aliases",
    takesId: true,
    stage: "alias",
    body: (data) => pick(data, ALIAS),
  }),
  "oidc/key/": {
    resumePath: ({ path }) => `${path}/pause`,
    builtIn: ["default"],
    isDefault: (body, name) => name === "default" && differences(body, DEFAULT_KEY).length === 0,
  },
  "oidc/scope/": {},
  "oidc/assignment/": { builtIn: ["allow_all"], isDefault: (_body, name) => name === "allow_all" },
  "oidc/client/": {
    id: "client_id",
    immutable: ["key", "client_type"],
    // OpenBao names the only flow that Vault and Strongroom have.
    body: (data) => without(data, ["client_id", "client_secret", "authorization_code"]),
    obstacle: (body) =>
      body["client_credentials"] === true ? "Strongroom has no flow of client credentials" : undefined,
    credential: (_body, { path }) => `Give the application its new client ID and secret: ${command("read", path)}`,
  },
  "oidc/provider/": {
    builtIn: ["default"],
    // A provider without an issuer shows the address of its server, as the provider `default` does.
    more: async (read, _name, { issuer }) => {
      const own = (await read("oidc/provider/default"))?.["issuer"];
      const [origin, ownOrigin] = [issuer, own].map((url) => URL.parse(String(url))?.origin);
      return { issuer: origin === ownOrigin ? "" : origin };
    },
    isDefault: (body, name) =>
      name === "default" && strings(body["allowed_client_ids"]).join() === "*" && !isSet(body["scopes_supported"]),
  },
});

const identityKind = (path: string): Kind =>
  present(
    IDENTITY_KINDS.find((kind) => kind.path === path),
    `identity/${path} is declared`,
  );

export const ENTITIES: Kind = identityKind("entity/id/");
export const GROUPS: Kind = identityKind("group/id/");
/** The fields of a group that list the IDs of its members. */
export const MEMBER_FIELDS: readonly string[] = ["member_entity_ids", "member_group_ids", "login_members"];
export const ENTITY_ALIASES: Kind = identityKind("entity-alias/id/");
export const GROUP_ALIASES: Kind = identityKind("group-alias/id/");
export const ENFORCEMENTS: Kind = identityKind("mfa/login-enforcement/");

export const TOKEN_KINDS: readonly Kind[] = kindsAt("auth/token/", {
  // A read omits these once they are cleared, and a write without them would keep the earlier values.
  "roles/": { body: (data) => ({ token_num_uses: 0, token_bound_cidrs: [], ...data, ...policiesOfRole(data) }) },
});
