/** The kinds of objects in each type of secrets engine and auth method. */
import { type Body, type Kind, type Place, pick, put, strings, without } from "./kind.ts";
import { command, isSet, otherSettings, writeCommand } from "./settings.ts";
import { TRANSIT_KEYS } from "./transit-keys.ts";

const settings = (path: string, more?: Partial<Kind>): Kind => ({ what: "settings", path, ...more });
const roles = (path: string, more?: Partial<Kind>): Kind => ({ what: "roles", path, ...more });
const logins = (path: string, more?: Partial<Kind>): Kind => roles(path, { stage: "login", ...more });
/** The settings of an auth method, which may bind an issuer or a host. */
const loginSettings = (path: string, more?: Partial<Kind>): Kind => settings(path, { restricts: true, ...more });
const manual = (what: string, path: string, obstacle: NonNullable<Kind["obstacle"]>): Kind => ({
  what,
  path,
  obstacle,
});
const unexportable = (what: string, path: string, advice: (item: Place) => string): Kind => ({
  ...manual(what, path, (_body, item) => `The source does not hand them out. ${advice(item)}`),
  unexportable: true,
});

/** The secrets whose public companions are set. */
const secretsWith =
  (companions: Readonly<Record<string, string>>) =>
  (body: Body): readonly string[] =>
    Object.entries(companions).flatMap(([secret, companion]) => (isSet(body[companion]) ? [secret] : []));

/** Vault's own schedule for the credential of a connection. Strongroom rotates it only on request. */
const ROOT_ROTATION = ["last_bind_password_rotation", "disable_automated_rotation"];
const DIRECTORY: Partial<Kind> = {
  computed: ROOT_ROTATION,
  secrets: secretsWith({ bindpass: "binddn" }),
  placeholders: true,
};
const AWS_KEYS: Partial<Kind> = {
  computed: ROOT_ROTATION,
  secrets: secretsWith({ secret_key: "access_key" }),
  placeholders: true,
};

const staticRoles = (path: string, credentials: string): Kind => ({
  what: "static roles",
  path,
  pauses: true,
  computed: ["last_vault_rotation", "next_vault_rotation", "skip_import_rotation", "paused"],
  // The password belongs to the active one of two users.
  body: ({ active_username: active, ...data }) =>
    active === undefined || active === data["username"]
      ? data
      : { ...data, username: active, alternate_username: data["username"] },
  more: async (read, name) => pick((await read(credentials + name)) ?? {}, ["password"]),
  credential: (body, { mount, name }) =>
    isSet(body["password"])
      ? undefined
      : `The role has no credential until it rotates. After the cut-over: ${command("write", "-f", `${mount}rotate-role/${name}`)}`,
});

/** Vault stores the details of a connection as the client sent them, and its command line sends texts. */
function typedDetail(name: string, value: unknown): unknown {
  if (name === "socket_keep_alive") return String(value);
  if (typeof value !== "string") return value;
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

const DATABASE: readonly Kind[] = [
  {
    what: "connections",
    path: "config/",
    computed: [...ROOT_ROTATION, "plugin_version", "running_plugin_version", "verify_connection", "keys_to_enter"],
    body: ({ connection_details: details, root_credentials_rotate_statements: statements, ...data }) => ({
      ...data,
      ...connectionDetails((details ?? {}) as Body),
      root_rotation_statements: statements,
    }),
    fixed: { verify_connection: false },
    placeholders: true,
    secrets: (body) => [
      ...secretsWith({ password: "username", private_key: "tls_certificate" })(body),
      ...strings(body["keys_to_enter"]),
    ],
    credential: ({ connection_url: url }, { path }) =>
      /:(?:\*{5}|x{5})@/.test(String(url))
        ? `The source hides the password in the URL: ${writeCommand(path, {}, ["connection_url"])}`
        : undefined,
  },
  roles("roles/"),
  staticRoles("static-roles/", "static-creds/"),
];

const LDAP: readonly Kind[] = [
  settings("config", DIRECTORY),
  roles("role/"),
  staticRoles("static-role/", "static-cred/"),
  {
    ...manual(
      "libraries",
      "library/",
      (body, { path }) => `Creating it rotates its passwords. After the cut-over: ${writeCommand(path, body)}`,
    ),
    body: (data) => data,
  },
];

/** Writing such an object creates others in the cloud, next to those that the source still uses. */
const provisioned = (body: Body, { path }: Place): string =>
  `Creating it changes the cloud. When the mount has its credentials: ${writeCommand(path, body)}`;

const googleAccounts = (what: string, path: string, computed: string): Kind => ({
  ...manual(what, path, provisioned),
  body: ({ bindings, ...data }) => {
    const resources = Object.entries((bindings ?? {}) as Body).map(([name, roles]) => [name, { roles }]);
    const text = JSON.stringify({ resource: Object.fromEntries(resources) });
    return { ...without(data, [computed]), ...(resources.length > 0 && { bindings: text }) };
  },
});

const GCP: readonly Kind[] = [
  settings("config", { computed: ROOT_ROTATION, secrets: () => ["credentials"], connects: true }),
  roles("impersonated-account/", {
    what: "impersonated accounts",
    computed: ["service_account_project"],
    isLookedUp: true,
  }),
  googleAccounts("static accounts", "static-account/", "service_account_project"),
  googleAccounts("rolesets", "roleset/", "service_account_email"),
];

const AZURE: readonly Kind[] = [
  settings("config", {
    computed: [...ROOT_ROTATION, "root_password_expiration_date"],
    secrets: secretsWith({ client_secret: "client_id" }),
    placeholders: true,
    connects: true,
  }),
  roles("roles/", {
    isLookedUp: true,
    // Vault shows the application of such a role as if an operator had named it.
    body: (data) => ({
      ttl: 0,
      ...without(data, data["persist_app"] ? ["application_object_id", "managed_application_object_id"] : []),
    }),
    obstacle: (body, item) => (body["persist_app"] ? provisioned(body, item) : undefined),
  }),
];

const ISSUER_SETTINGS = [
  "issuer_name",
  "leaf_not_after_behavior",
  "usage",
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
  byId: { path: "issuers/import/cert", key: ({ certificate }) => String(certificate).trim() },
  computed: ["has_key"],
  deletionPath: ({ mount, name }) => `${mount}issuer/${name}`,
  more: async (read, name) => (await read(`issuer/${name}`)) ?? {},
  lost: ({ manual_chain: chain, revocation_signature_algorithm: algorithm }) => [
    ...(isSet(chain) ? ["manual_chain"] : []),
    // The other algorithms are those that follow from the key.
    ...(/PSS|SHA(?:384|512)WithRSA/.test(String(algorithm)) ? ["revocation_signature_algorithm"] : []),
  ],
  body: (data) => {
    const usage = String(data["usage"]).split(",").sort().join();
    return { ...pick(data, ["certificate", "issuer_id", ...ISSUER_SETTINGS]), usage, has_key: isSet(data["key_id"]) };
  },
  obstacle: (body) => (String(body["usage"]).includes("undefined") ? "It could not be read" : undefined),
  write: async ({ target, item, body, found }) => {
    const imported = found
      ? {}
      : await put(target, `${item.mount}issuers/import/cert`, { pem_bundle: body["certificate"] });
    const id = found?.id ?? Object.keys(imported["mapping"] ?? {})[0];
    await put(target, `${item.mount}issuer/${id}`, pick(body, ISSUER_SETTINGS));
    return id;
  },
  credential: (body, { mount }) =>
    body["has_key"] === true
      ? `The issuer signs nothing without its private key: ${writeCommand(`${mount}keys/import`, {}, ["pem_bundle"])}`
      : undefined,
};

/** The certificates of a mount are copied by `certificates.ts`. */
const PKI: readonly Kind[] = [
  ISSUERS,
  ...["issuers", "urls", "cluster", "crl", "auto-tidy"].map((name) => settings(`config/${name}`)),
  roles("roles/", {
    body: (data) => ({ ...data, signature_bits: data["signature_bits"] || (data["key_type"] === "rsa" ? 256 : 0) }),
  }),
  roles("cel/roles/", { what: "CEL roles" }),
  settings("config/acme"),
  unexportable("private keys", "keys/", () => "Import your copy, or make a new issuer"),
  unexportable("keys of ACME accounts", "eab/", () => "Issue new ones"),
];

const KV_SETTINGS = ["max_versions", "cas_required", "delete_version_after"];

/** The kinds of each secrets engine, by type. The secrets of `kv` are transferred separately. */
export const ENGINE_KINDS: ReadonlyMap<string, readonly Kind[]> = new Map([
  [
    "aws",
    [
      settings("config/root", { ...AWS_KEYS, replacesAll: true }),
      settings("config/lease"),
      roles("roles/"),
      manual("static roles", "static-roles/", () => "Strongroom's AWS engine has none"),
    ],
  ],
  ["azure", AZURE],
  ["database", DATABASE],
  ["gcp", GCP],
  [
    "kubernetes",
    [
      settings("config", { secrets: secretsWith({ service_account_jwt: "disable_local_ca_jwt" }), placeholders: true }),
      roles("roles/"),
    ],
  ],
  [
    "kv",
    [settings("config", { body: (data) => pick(data, KV_SETTINGS), lost: (data) => otherSettings(data, KV_SETTINGS) })],
  ],
  ["ldap", LDAP],
  ["openldap", LDAP],
  ["pki", PKI],
  ["rabbitmq", [settings("config/lease"), roles("roles/")]],
  ["ssh", [roles("roles/"), settings("config/zeroaddress")]],
  [
    "totp",
    [unexportable("keys", "keys/", ({ mount }) => `For each: ${writeCommand(`${mount}keys/NAME`, {}, ["url"])}`)],
  ],
  ["transit", [TRANSIT_KEYS, settings("cache-config"), settings("config/keys")]],
]);

/** The secrets of a mount whose object cannot be read at all, by the type of the engine: the path and its fields. */
export const UNREADABLE: ReadonlyMap<string, readonly [path: string, secrets: readonly string[]]> = new Map([
  ["rabbitmq", ["config/connection", ["connection_uri", "username", "password"]]],
  ["ssh", ["config/ca", ["private_key", "public_key"]]],
]);

const JWT: readonly Kind[] = [
  loginSettings("config", {
    computed: ["status"],
    secrets: secretsWith({ oidc_client_secret: "oidc_client_id" }),
    placeholders: true,
    replacesAll: true,
  }),
  logins("role/"),
  logins("cel/role/", { what: "CEL roles" }),
];

/** Every user of a directory can log in once it is configured, so the policies of its groups and users come first. */
const mappings = (what: string): Kind =>
  logins(`${what}/`, {
    what: `directory ${what}`,
    restricts: true,
    body: ({ groups, ...data }) => ({
      ...data,
      ...(groups !== undefined && { groups: strings([groups].flat()).join() }),
    }),
  });

/** The kinds of each auth method, by type. */
export const AUTH_KINDS: ReadonlyMap<string, readonly Kind[]> = new Map([
  [
    "approle",
    [
      logins("role/", {
        bridged: true,
        computed: ["local_secret_ids"],
        more: async (read, name) => (await read(`role/${name}/role-id`)) ?? {},
        credential: (body, { path }) =>
          body["bind_secret_id"] === false
            ? undefined
            : `Open a bridge, or issue secret IDs: ${command("write", "-f", `${path}/secret-id`)}`,
      }),
    ],
  ],
  [
    "aws",
    [
      loginSettings("config/client", AWS_KEYS),
      loginSettings("config/identity"),
      settings("config/sts/"),
      logins("role/", { computed: ["bound_iam_principal_id"], hasRoleIdPath: true }),
    ],
  ],
  [
    "azure",
    [
      loginSettings("config", {
        computed: ROOT_ROTATION,
        // A read shows the delays in nanoseconds, and a write takes seconds.
        body: (data) =>
          Object.fromEntries(
            Object.entries(data).map(([name, value]) => [
              name,
              name.endsWith("retry_delay") ? Number(value) / 1e9 : value,
            ]),
          ),
        secrets: secretsWith({ client_secret: "client_id" }),
        placeholders: true,
      }),
      logins("role/"),
    ],
  ],
  [
    "cert",
    [
      loginSettings("config"),
      {
        ...manual(
          "revocation lists",
          "crls/",
          (_body, { mount }) =>
            `The source hands out only serial numbers. Write each, and import again: ${writeCommand(`${mount}crls/NAME`, {}, ["crl"])}`,
        ),
        restricts: true,
      },
      logins("certs/"),
    ],
  ],
  [
    "gcp",
    [
      loginSettings("config", {
        computed: [...ROOT_ROTATION, "client_email", "client_id", "private_key_id", "project_id"],
        secrets: secretsWith({ credentials: "client_email" }),
      }),
      logins("role/", {
        hasRoleIdPath: true,
        // A read shows the labels as a map, and a write takes a list.
        body: ({ bound_labels: labels, ...data }) => ({
          ...data,
          bound_labels: Object.entries(labels ?? {})
            .map((label) => label.join(":"))
            .sort(),
        }),
      }),
    ],
  ],
  [
    "github",
    [
      ...["teams", "users"].map((what) => logins(`map/${what}/`, { what, restricts: true, computed: ["key"] })),
      logins("config", { what: "settings" }),
    ],
  ],
  ["jwt", JWT],
  [
    "kerberos",
    [
      mappings("groups"),
      logins("config/ldap", { what: "settings", ...DIRECTORY, restricts: true }),
      logins("config", {
        what: "settings",
        body: (data) => data,
        obstacle: (body, { path }) =>
          `It needs its keytab. When nothing of the mount is withheld: ${writeCommand(path, body, ["keytab"])}`,
      }),
    ],
  ],
  [
    "kubernetes",
    [
      loginSettings("config", {
        computed: ["token_reviewer_jwt_set"],
        secrets: secretsWith({ token_reviewer_jwt: "token_reviewer_jwt_set" }),
        replacesAll: true,
      }),
      logins("role/"),
    ],
  ],
  ["ldap", [mappings("groups"), mappings("users"), logins("config", { what: "settings", ...DIRECTORY })]],
  ["oidc", JWT],
  [
    "okta",
    [
      mappings("groups"),
      mappings("users"),
      logins("config", {
        what: "settings",
        computed: ["organization"],
        secrets: () => ["api_token"],
        placeholders: true,
      }),
    ],
  ],
  [
    "radius",
    [mappings("users"), logins("config", { what: "settings", secrets: () => ["secret"], placeholders: true })],
  ],
  [
    "userpass",
    [
      logins("users/", {
        what: "users",
        bridged: true,
        secrets: () => ["password"],
        placeholders: true,
        credential: (_body, { path }) => `Open a bridge, or set the password: ${writeCommand(path, {}, ["password"])}`,
      }),
    ],
  ],
]);
