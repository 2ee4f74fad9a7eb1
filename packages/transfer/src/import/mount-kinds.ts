/**
 * The kinds of objects in secrets engines and auth methods. They come from the catalogue. This file adds what Vault's API
 * needs: reads that are spelled unlike their writes, members that only Vault shows, and objects that cannot be copied.
 */
import { unescape as percentDecoded } from "node:querystring";
import { type BackendEntry, backendOf, type Catalogue } from "@strongroom/catalogue";
import { canonicalJson } from "@strongroom/json/exact";
import { kindsOf, type Particulars } from "./declared-kinds.ts";
import { type Body, type Item, type Kind, type Place, pick, put, strings, without } from "./kind.ts";
import { command, emptied, isSet, otherSettings, writeCommand } from "./settings.ts";
import { AUTH_MOUNTS } from "./system-kinds.ts";
import { TRANSIT_KEYS } from "./transit-keys.ts";
import {
  accountsOfRole,
  audiencesOfRole,
  caseOfAliases,
  lifetimeOfSshRole,
  lifetimeOfTokenRole,
  limitOfVersions,
  nameOfDatabase,
  subjectsOfRole,
} from "./vault-behaviour.ts";

const kinds = new WeakMap<BackendEntry, readonly Kind[]>();

/** Returns the entry for the type of a mount, or undefined if Strongroom lacks the type. */
export function backendOfMount(catalogue: Catalogue, { kind, body }: Item): BackendEntry | undefined {
  const category = kind === AUTH_MOUNTS ? "auth" : "secret";
  return backendOf(catalogue, { category, type: String(body["type"]), options: { version: body["version"] } });
}

/** The secrets of `kv` are not among them, but transferred separately. */
export function kindsIn(backend: BackendEntry): readonly Kind[] {
  const particulars = (backend.category === "auth" ? AUTH_METHODS : ENGINES)[backend.type];
  if (!kinds.has(backend)) kinds.set(backend, kindsOf(backend, particulars));
  return kinds.get(backend) ?? [];
}

/** Returns the paths below a mount that an operator must write again, each with its fields. */
export function unreadableIn(backend: BackendEntry): readonly (readonly [path: string, fields: readonly string[]])[] {
  // Vault has one CA in an SSH mount, and no list of issuers.
  if (backend.type === "ssh") return [["config/ca", ["private_key", "public_key"]]];
  // Vault has no read of RabbitMQ's connection.
  return backend.type === "rabbitmq" ? [["config/connection", ["connection_uri", "username", "password"]]] : [];
}

const unexportable = (what: string, path: string, advice: (item: Place) => string): Kind => ({
  what,
  path,
  obstacle: (_body, item) => `The source does not hand them out. ${advice(item)}`,
  unexportable: true,
});

const ROOT_ROTATION = ["last_bind_password_rotation"];
const CONNECTION: Partial<Kind> = { computed: ROOT_ROTATION };
const GOOGLE: Partial<Kind> = {
  ...CONNECTION,
  // A random text is no file of credentials.
  placeholders: [],
  // A write changes only the services that it names.
  extraFields: ({ body: { custom_endpoint: wanted }, found }) =>
    wanted ? { custom_endpoint: { ...emptied((found?.body["custom_endpoint"] ?? {}) as Body), ...wanted } } : {},
};

const staticRoles = (credentials: string, handsOut: readonly [string, ...string[]] = ["password"]): Partial<Kind> => ({
  handsOut,
  immutable: ["username", "dn", "credential_type"],
  computed: ["last_vault_rotation", "next_vault_rotation", "skip_import_rotation"],
  // The password belongs to the active one of two users.
  body: ({ active_username: active, ...data }) =>
    active === undefined || active === data["username"]
      ? data
      : { ...data, username: active, alternate_username: data["username"] },
  more: async (read, name) => pick((await read(credentials + name)) ?? {}, handsOut),
  credential: (body, { mount, name }) =>
    isSet(body[handsOut[0]])
      ? undefined
      : `The role has no credential until it rotates. After the cut-over: ${command("write", "-f", `${mount}rotate-role/${name}`)}`,
});

/** Vault stores the details of a connection as the client sent them, and its command line sends texts. */
function typedDetail(name: string, value: unknown): unknown {
  if (name === "socket_keep_alive") return String(value);
  if (typeof value !== "string") return value;
  // Its read takes a connection in keyword form for the path of a URL, and encodes it.
  if (name === "connection_url") return /^\w+(?:%20)*=\S*$/.test(value) ? percentDecoded(value) : value;
  if (/^(?:(?:insecure_)?tls|tls_skip_verify|skip_verification|disable_escaping)$/.test(name))
    return /^[1t]/i.test(value);
  const isNumber = /^(?:port|protocol_version|connect_timeout|max_\w+_connections)$/.test(name);
  return isNumber && /^-?\d+$/.test(value) ? Number(value) : value;
}

/** Vault shows some private keys of a connection. Strongroom does not, so a copy could never be compared. */
function connectionDetails(details: Body): Body {
  const keys = ["tls_certificate_key", "pem_bundle", "pem_json"].filter((name) =>
    /PRIVATE KEY/.test(String(details[name])),
  );
  const others = Object.entries(without(details, ["backend", ...keys]));
  return {
    ...Object.fromEntries(others.map(([name, value]) => [name, typedDetail(name, value)])),
    // Cassandra's bundle also turns TLS on, and the password must not travel without it.
    ...(keys.some((name) => name.startsWith("pem_")) && { tls: true }),
    keys_to_enter: keys,
  };
}

const OF_PLUGINS = ["plugin_version", "running_plugin_version", "hidden_details"];

const DATABASE: Particulars = {
  "config/": {
    computed: [...ROOT_ROTATION, ...OF_PLUGINS, "verify_connection", "keys_to_enter"],
    body: ({ connection_details: details, root_credentials_rotate_statements: statements, ...data }) => ({
      ...data,
      ...connectionDetails((details ?? {}) as Body),
      root_rotation_statements: statements,
    }),
    inherited: nameOfDatabase,
    extraFields: () => ({ verify_connection: false }),
    withheld: (body) => strings(body["keys_to_enter"]),
    credential: ({ connection_url: url }, { path }) =>
      /:(?:\*{5}|x{5})@/.test(String(url))
        ? `The source hides the password in the URL: ${writeCommand(path, {}, ["connection_url"])}`
        : undefined,
  },
  "static-roles/": staticRoles("static-creds/"),
};

const LDAP: Particulars = {
  config: CONNECTION,
  "static-role/": staticRoles("static-cred/"),
  "library/": {
    resumePath: ({ path }) => path,
    body: (data) => data,
    obstacle: (body, { path }) =>
      `Creating it rotates its passwords. Once the source lends no more: ${writeCommand(path, body)}`,
  },
};

/** Writing such an object creates others in the cloud, next to those that the source still uses. */
const provisioned = (body: Body, { path }: Place): string =>
  `Creating it changes the cloud. When the mount has its credentials: ${writeCommand(path, body)}`;

const importPath: NonNullable<Kind["resumePath"]> = ({ path }) => `${path}/import`;

const googleAccounts = (computed: string): Partial<Kind> => ({
  obstacle: provisioned,
  resumePath: importPath,
  computed: ["paused"],
  body: ({ bindings, ...data }) => {
    const resources = Object.entries(bindings ?? {}).map(([name, roles]) => [
      name,
      { roles: strings(roles).toSorted() },
    ]);
    const text = canonicalJson({ resource: Object.fromEntries(resources) });
    return { ...without(data, [computed]), ...(resources.length > 0 && { bindings: text }) };
  },
});

const GCP: Particulars = {
  config: { ...GOOGLE, connects: true },
  "impersonated-account/": { isLookedUp: true },
  "static-account/": googleAccounts("service_account_project"),
  "roleset/": googleAccounts("service_account_email"),
};

const AZURE: Particulars = {
  config: { computed: [...ROOT_ROTATION, "root_password_expiration_date"], connects: true },
  "roles/": {
    isLookedUp: true,
    resumePath: importPath,
    computed: ["paused"],
    // Vault shows the application of such a role as if an operator had named it.
    body: (data) => ({
      ttl: 0,
      ...without(data, data["persist_app"] ? ["application_object_id", "managed_application_object_id"] : []),
      // Beside an application they have no effect at the source, and are refused here.
      ...(!data["persist_app"] && isSet(data["application_object_id"]) && { azure_roles: [], azure_groups: [] }),
    }),
    obstacle: (body, item) => (body["persist_app"] ? provisioned(body, item) : undefined),
  },
};

const ISSUER_SETTINGS = [
  "issuer_name",
  "leaf_not_after_behavior",
  "usage",
  "manual_chain",
  "revocation_signature_algorithm",
  "enable_aia_url_templating",
  "issuing_certificates",
  "crl_distribution_points",
  "delta_crl_distribution_points",
  "ocsp_servers",
];

export const ISSUERS: Kind = {
  what: "issuers",
  path: "issuers/",
  id: "issuer_id",
  takesId: true,
  byId: { path: "issuers/import/cert", key: ({ certificate }) => String(certificate).trim() },
  computed: ["key_id", "revocation_time"],
  deletionPath: ({ mount, name }) => `${mount}issuer/${name}`,
  more: async (read, name) => (await read(`issuer/${name}`)) ?? {},
  body: ({ manual_chain: chain, revocation_signature_algorithm: algorithm, ...data }) => ({
    ...pick(data, ["certificate", "issuer_id", "key_id", "revoked", "revocation_time", ...ISSUER_SETTINGS]),
    usage: String(data["usage"]).split(",").sort().join(),
    manual_chain: strings(chain).map((id) => (id === data["issuer_id"] ? "self" : id)),
    // The other algorithms are those that follow from the key.
    revocation_signature_algorithm: /PSS|SHA(?:384|512)WithRSA/.test(String(algorithm)) ? algorithm : "",
  }),
  obstacle: (body) => (String(body["usage"]).includes("undefined") ? "It could not be read" : undefined),
  needs: ({ mount }, found) => [
    { operation: "update", path: found === undefined ? `${mount}issuers/import/cert` : `${mount}issuer/${found.id}` },
  ],
  write: async ({ target, item, body, found, keptId }) => {
    const imported = found
      ? {}
      : await put(target, `${item.mount}issuers/import/cert`, { pem_bundle: body["certificate"], ...keptId });
    const id = found?.id ?? Object.keys(imported["mapping"] ?? {})[0];
    await put(target, `${item.mount}issuer/${id}`, pick(body, ISSUER_SETTINGS));
    if (body["revoked"] !== true) return id;
    const revocation_time = new Date(1000 * Number(item.body["revocation_time"])).toISOString();
    await put(target, `${item.mount}certs/import`, { certificate: body["certificate"], revocation_time });
    await put(target, `${item.mount}crl/advance`, {});
    return id;
  },
  credential: (body, { mount }) =>
    isSet(body["key_id"])
      ? `The issuer signs nothing without its private key: ${writeCommand(`${mount}keys/import`, {}, ["pem_bundle"])}`
      : undefined,
};

/** The certificates of a mount are copied by `certificates.ts`. */
const PKI: Particulars = {
  "issuer/": ISSUERS,
  "roles/": {
    // Vault takes any `not_after`, and has no field for that.
    body: (data) => ({
      not_after_bound: "permit",
      ...data,
      signature_bits: data["signature_bits"] || (data["key_type"] === "rsa" ? 256 : 0),
    }),
  },
  "key/": {
    ...unexportable("private keys", "keys/", () => "Import your copy, or make a new issuer"),
    deletionCommand: ({ mount, name }) => command("delete", `${mount}key/${name}`),
  },
  // It names one of these keys.
  "config/keys": null,
  "eab/": unexportable("keys of ACME accounts", "eab/", () => "Issue new ones"),
};

export const KV_SETTINGS: readonly string[] = ["max_versions", "cas_required", "delete_version_after"];
const KV_MOUNT_SETTINGS = [...KV_SETTINGS, "greater_max_versions_wins"];

const ENGINES: Readonly<Record<string, Particulars>> = {
  aws: {
    "config/root": CONNECTION,
    "static-roles/": staticRoles("static-creds/", ["access_key", "secret_key"]),
  },
  azure: AZURE,
  database: DATABASE,
  gcp: GCP,
  kubernetes: { config: {}, "roles/": { body: lifetimeOfTokenRole } },
  kv: {
    config: {
      inherited: limitOfVersions,
      body: (data) => pick(data, KV_MOUNT_SETTINGS),
      lost: (data) => otherSettings(data, KV_MOUNT_SETTINGS),
      // OpenBao's setting guards against races, not against clients.
      harmless: ["metadata_cas_required", "greater_max_versions_wins"],
    },
  },
  ldap: LDAP,
  pki: PKI,
  rabbitmq: { "config/connection": null },
  // The report has the command that enters the CA again. `config/zeroaddress` names roles, so they come first.
  ssh: { "roles/": { body: lifetimeOfSshRole }, "issuer/": null, "config/issuers": null },
  totp: {
    "keys/": unexportable(
      "keys",
      "keys/",
      ({ mount }) => `For each: ${writeCommand(`${mount}keys/NAME`, {}, ["url"])}`,
    ),
  },
  transit: { "keys/": TRANSIT_KEYS },
};

/** A read shows the groups as a list or a text, and a write takes a text. */
const MAPPINGS: Partial<Kind> = {
  body: ({ groups, ...data }) => ({
    ...data,
    ...(groups !== undefined && { groups: strings([groups].flat()).join() }),
  }),
};

const JWT: Particulars = {
  config: { inherited: caseOfAliases },
  "role/": { inherited: subjectsOfRole },
  "cel/role/": { inherited: audiencesOfRole },
};

const AUTH_METHODS: Readonly<Record<string, Particulars>> = {
  approle: {
    "role/": {
      more: async (read, name) => (await read(`role/${name}/role-id`)) ?? {},
      credential: (body, { path }) =>
        body["bind_secret_id"] === false
          ? undefined
          : `Open a bridge, or issue secret IDs: ${command("write", "-f", `${path}/secret-id`)}`,
    },
  },
  aws: { "config/client": CONNECTION },
  azure: {
    config: {
      ...CONNECTION,
      // A read shows the delays in nanoseconds, and a write takes seconds.
      body: (data) => {
        const delays = Object.keys(data).filter((name) => name.endsWith("retry_delay"));
        return { ...data, ...Object.fromEntries(delays.map((name) => [name, Number(data[name]) / 1e9])) };
      },
    },
  },
  cert: {
    "crls/": {
      obstacle: (_body, { mount }) =>
        `The source hands out only serial numbers. Write each, and import again: ${writeCommand(`${mount}crls/NAME`, {}, ["crl"])}`,
    },
  },
  gcp: {
    config: GOOGLE,
    "role/": {
      immutable: ["type"],
      // A read shows the labels as a map, and a write takes a list.
      body: ({ bound_labels: labels, ...data }) => ({
        ...data,
        ...accountsOfRole(data),
        bound_labels: Object.entries(labels ?? {})
          .map((label) => label.join(":"))
          .sort(),
      }),
    },
  },
  jwt: JWT,
  kerberos: {
    "groups/": MAPPINGS,
    "config/ldap": { ...CONNECTION, restricts: true },
    config: {
      body: (data) => data,
      obstacle: (body, { path }) =>
        `It needs its keytab. When nothing of the mount is withheld: ${writeCommand(path, body, ["keytab"])}`,
    },
  },
  // Without a token of its own the method reviews a login with the client's.
  kubernetes: { config: { placeholders: [] }, "role/": { inherited: audiencesOfRole } },
  ldap: { "groups/": MAPPINGS, "users/": MAPPINGS, config: CONNECTION },
  oidc: JWT,
  okta: { "groups/": MAPPINGS, "users/": MAPPINGS },
  userpass: {
    "users/": {
      credential: (_body, { path }) => `Open a bridge, or set the password: ${writeCommand(path, {}, ["password"])}`,
    },
  },
};
