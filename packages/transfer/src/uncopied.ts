/**
 * What a server can hold that `export` does not copy, and where to find it. `import` from a server copies these kinds, by
 * the tables in `move/`.
 */

type Body = Readonly<Record<string, unknown>>;

/** A kind of object, and the request that finds those that exist. */
export interface Collection {
  /** A plural for the report. */
  readonly what: string;
  /** Path below the mount. */
  readonly path: string;
  /** Finds the names in the response to a GET. Without it, the path is listed. */
  readonly namesIn?: (data: Body) => readonly string[];
  /** The name of the object that every server creates by itself. */
  readonly builtIn?: string;
  /** Belongs to the whole cluster, so a namespace has none. */
  readonly clusterWide?: true;
  /** What the operator should do or know. */
  readonly advice?: string;
}

const ACCESS_RULE = "Clients may have more access without them";
const enabled = (data: Body): readonly string[] => Object.keys(data).filter((name) => data[name] === true);

/** The collections of the mounts that every server has, by mount. */
export const BUILT_IN_MOUNTS: Readonly<Record<string, readonly Collection[]>> = {
  "sys/": [
    {
      what: "namespaces",
      path: "namespaces",
      advice: "Create each one, and copy it with -remote-namespace and -namespace",
    },
    { what: "password policies", path: "policies/password" },
    { what: "Sentinel policies of endpoints", path: "policies/egp", advice: ACCESS_RULE },
    { what: "Sentinel policies of roles", path: "policies/rgp", advice: ACCESS_RULE },
    { what: "MFA methods of policies", path: "mfa/method", clusterWide: true, advice: ACCESS_RULE },
    { what: "workflows", path: "workflows/manage" },
    { what: "rate limit quotas", path: "quotas/rate-limit", clusterWide: true },
    { what: "lease count quotas", path: "quotas/lease-count", clusterWide: true },
    {
      what: "settings of quotas",
      path: "quotas/config",
      clusterWide: true,
      // The paths that are exempt by default differ between servers, and all lie below sys/.
      namesIn: (data) => [
        ...enabled(data),
        ...[data["rate_limit_exempt_paths"] ?? []]
          .flat()
          .map(String)
          .filter((path) => !/^\/?(?:v1\/)?sys\//.test(path)),
      ],
    },
    { what: "audit devices", path: "audit", clusterWide: true, namesIn: Object.keys },
    {
      what: "audited request headers",
      path: "config/auditing/request-headers",
      clusterWide: true,
      // Vault audits these three by default.
      namesIn: ({ headers }) =>
        Object.keys(headers ?? {}).filter((name) => !/^(?:(?:x-)?correlation-id|user-agent)$/.test(name)),
    },
    { what: "CORS settings", path: "config/cors", clusterWide: true, namesIn: enabled },
    { what: "headers of the user interface", path: "config/ui/headers", clusterWide: true },
  ],
  "identity/": [
    { what: "entities with their aliases", path: "entity/name", advice: ACCESS_RULE },
    { what: "groups with their aliases", path: "group/name", advice: ACCESS_RULE },
    { what: "MFA methods", path: "mfa/method" },
    {
      what: "MFA login enforcements",
      path: "mfa/login-enforcement",
      advice: "Logins need no second factor without them",
    },
    { what: "OIDC settings", path: "oidc/config", namesIn: ({ issuer }) => (issuer ? ["issuer"] : []) },
    { what: "OIDC keys", path: "oidc/key", builtIn: "default" },
    { what: "OIDC roles", path: "oidc/role" },
    { what: "OIDC providers", path: "oidc/provider", builtIn: "default" },
    { what: "OIDC clients", path: "oidc/client" },
    { what: "OIDC scopes", path: "oidc/scope" },
    { what: "OIDC assignments", path: "oidc/assignment", builtIn: "allow_all" },
  ],
  "auth/token/": [{ what: "token roles", path: "roles" }],
};

const listed = (paths: Readonly<Record<string, string>>): readonly Collection[] =>
  Object.entries(paths).map(([what, path]) => ({ what, path }));

const ROLES = listed({ roles: "roles" });
const LDAP = listed({ roles: "role", "static roles": "static-role", libraries: "library" });
const JWT = listed({ roles: "role", "CEL roles": "cel/role" });

/** The secrets engines that Strongroom has and that are not copied, by type. */
export const ENGINES: ReadonlyMap<string, readonly Collection[]> = new Map([
  ["aws", listed({ roles: "roles", "static roles": "static-roles" })],
  ["azure", ROLES],
  ["database", listed({ connections: "config", roles: "roles", "static roles": "static-roles" })],
  [
    "gcp",
    listed({
      rolesets: "rolesets",
      "static accounts": "static-accounts",
      "impersonated accounts": "impersonated-accounts",
    }),
  ],
  ["kubernetes", ROLES],
  ["ldap", LDAP],
  ["openldap", LDAP],
  ["pki", listed({ issuers: "issuers", roles: "roles", "CEL roles": "cel/roles" })],
  ["rabbitmq", ROLES],
  ["ssh", listed({ issuers: "issuers", roles: "roles" })],
  ["totp", listed({ keys: "keys" })],
  ["transit", listed({ keys: "keys" })],
]);

/** The auth methods that Strongroom has and that are not copied, by type. */
export const AUTH_METHODS: ReadonlyMap<string, readonly Collection[]> = new Map([
  ["aws", ROLES],
  ["azure", listed({ roles: "role" })],
  ["cert", listed({ certificates: "certs", "revocation lists": "crls" })],
  ["gcp", ROLES],
  ["github", listed({ teams: "map/teams", users: "map/users" })],
  ["jwt", JWT],
  ["kerberos", listed({ groups: "groups" })],
  ["kubernetes", listed({ roles: "role" })],
  ["ldap", listed({ groups: "groups", users: "users" })],
  ["oidc", JWT],
  ["okta", listed({ groups: "groups", users: "users" })],
  ["radius", listed({ users: "users" })],
]);
