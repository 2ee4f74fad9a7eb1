/** An open object for each rule of each route, as Vault or release 0.7.0 stores it, with what its printed command changes. */
import { execFileSync } from "node:child_process";
import { isDeepStrictEqual } from "node:util";

export type Body = Readonly<Record<string, unknown>>;

export interface OpenCase {
  readonly path: string;
  /** The name of its rule, or of several with commas between them. */
  readonly rules: string;
  readonly body: Body;
  /** The further fields with which this release stores the object as open. */
  readonly opening?: Body;
  /** The write that opens it here goes to this path below the object. */
  readonly openedAt?: string;
  /** The members of its read that the command changes, and no others. A dot leads into an object. */
  readonly changes: Body;
  /** Vault and OpenBao have no such object, or do not show it. */
  readonly isOnlyOurs?: true;
  /** A rule that only finds it there, and the field that the command then changes too. */
  readonly inVault?: { readonly rule: string; readonly field: string };
}

export interface World {
  /** A CA in PEM. */
  readonly ca: string;
  /** The host and port of a server with a certificate from it, which serves keys for JWTs with and without TLS. */
  readonly provider: string;
}

/** The writes that the cases need first. */
const MOUNTS: Readonly<Record<string, Body>> = {
  ...Object.fromEntries(
    ["database", "kubernetes", "ldap", "pki", "rabbitmq", "ssh", "transit"].map((type) => [
      `sys/mounts/open-${type}`,
      { type },
    ]),
  ),
  ...Object.fromEntries(
    ["cert", "gcp", "jwt", "kerberos", "kubernetes", "ldap", "oidc"].map((type) => [`sys/auth/open-${type}`, { type }]),
  ),
  "sys/auth/open-pairs": { type: "jwt" },
  "sys/auth/open-misplaced": { type: "jwt" },
  "sys/mounts/open-kv": { type: "kv", options: { version: "2" } },
};

/** What the operator enters at prompts, and sets in the shell. */
export const SECRET = "the same as before";
const VARIABLES = {
  NEW_BOUND_SUBJECT: "repo:shop/web:ref:refs/heads/main",
  NEW_BOUND_PROJECTS: "shop",
  NEW_BOUND_AUDIENCES: "vault",
} as const;

export const PUBLIC_ISSUER = "https://token.actions.githubusercontent.com";
const NOWHERE = "127.0.0.1:1";
const UNUSED = { rules: "unused_ca", opening: { allow_unused_ca: true } };
const USED = { allow_unused_ca: undefined };

export function openCases(world: World): readonly OpenCase[] {
  return [...databaseCases(world), ...providerCases(world), ...connectionCases(world), ...roleCases(world)];
}

/** Enables the mounts of the cases, and stores them. With `opens`, it also writes what this release needs for an open object. */
export async function storeCases(
  write: (path: string, body: Body) => Promise<Body | undefined>,
  cases: readonly OpenCase[],
  { opens }: { readonly opens: boolean },
): Promise<void> {
  for (const [path, body] of Object.entries(MOUNTS)) {
    const mount = `${path.replace(/^sys\/(?:mounts\/)?/, "")}/`;
    if (cases.some((each) => each.path.startsWith(mount))) await write(path, body);
  }
  for (const { path, body, opening, openedAt } of cases) {
    if (path.includes("/rotation/")) await write(path.replace("/rotation/", "/data/"), { data: { password: "p" } });
    if (path.startsWith("sys/protections/")) await write("identity/group/name/open-approvers", {});
    const method = path.includes("/mfa/") && (await write("identity/mfa/method/totp", { issuer: "Open" }));
    const whole = { ...body, ...(method && { mfa_method_ids: [method["method_id"]] }) };
    await write(path, opens && !openedAt ? { ...whole, ...opening } : whole);
    if (opens && opening && openedAt) await write(`${path}/${openedAt}`, opening);
  }
}

function roleCases({ ca }: World): readonly OpenCase[] {
  const token = { token_policies: ["web"], token_ttl: "1h" };
  const pods = { bound_service_account_names: ["web"], bound_service_account_namespaces: ["shop"] };
  const claims = { bound_claims_type: "glob", bound_claims: { ref: "refs/heads/*" } };
  return [
    ...["jwt", "oidc"].map((type) => ({
      path: `auth/open-${type}/role/ci`,
      rules: "any_subject",
      body: { ...token, ...claims, role_type: "jwt", user_claim: "sub", bound_audiences: ["vault"] },
      opening: { allow_any_subject: true },
      changes: { allow_any_subject: undefined, bound_subject: VARIABLES.NEW_BOUND_SUBJECT },
    })),
    ...["jwt", "oidc"].map((type) => ({
      path: `auth/open-${type}/cel/role/ci`,
      rules: "any_jwt_audience",
      body: { cel_program: { expression: "pb.Auth{policies: ['web']}" }, message: "closed" },
      opening: { allow_any_audience: true },
      changes: { allow_any_audience: undefined, bound_audiences: [VARIABLES.NEW_BOUND_AUDIENCES] },
    })),
    {
      path: "sys/protections/open-kv/prod",
      rules: "direct_writers",
      body: { approvers: ["open-approvers"], direct: ["policy:root"] },
      opening: { direct_unreviewed: true },
      changes: { direct_unreviewed: false },
      isOnlyOurs: true,
    },
    {
      path: "auth/open-cert/certs/web",
      rules: "unasked_responder",
      body: { ...token, certificate: ca, ocsp_servers_override: [`http://${NOWHERE}`] },
      opening: { ocsp_enabled: false },
      changes: { ocsp_enabled: true },
    },
    {
      path: "auth/open-kubernetes/role/web",
      rules: "any_audience",
      body: { ...token, ...pods },
      opening: { allow_any_audience: true },
      changes: { allow_any_audience: undefined },
    },
    {
      path: "auth/open-gcp/role/web",
      rules: "any_project",
      body: { ...token, type: "gce", bound_zones: ["europe-west1-b"] },
      opening: { bound_service_accounts: ["*"] },
      changes: { bound_projects: [VARIABLES.NEW_BOUND_PROJECTS] },
    },
    {
      path: "open-kubernetes/roles/web",
      rules: "long_account_tokens",
      body: { allowed_kubernetes_namespaces: ["shop"], service_account_name: "web" },
      opening: { use_mount_ttl: true },
      changes: { use_mount_ttl: undefined, token_default_ttl: 8 * 3600 },
    },
    {
      path: "open-pki/roles/web",
      rules: "any_address",
      body: { allowed_domains: ["shop.test"], allow_subdomains: true, key_type: "ec", ttl: "1h", max_ttl: "2h" },
      opening: { allow_ip_sans: true },
      changes: { allow_ip_sans: false },
    },
    {
      path: "open-pki/roles/lasting",
      rules: "late_not_after",
      body: { allowed_domains: ["shop.test"], allow_subdomains: true, key_type: "ec", allow_ip_sans: false },
      opening: { not_after_bound: "permit" },
      changes: { not_after_bound: "ttl-limited" },
    },
    {
      path: "open-ssh/roles/ops",
      rules: "long_user_certificates",
      body: {
        key_type: "ca",
        allow_user_certificates: true,
        allowed_users: "deploy,ops",
        default_user: "deploy",
        default_extensions: { "permit-pty": "" },
        default_critical_options: { "force-command": "echo 'it is $HOME'" },
      },
      opening: { use_mount_ttl: true },
      changes: { use_mount_ttl: undefined, ttl: 8 * 3600 },
      inVault: { rule: "replaceable_options", field: "allowed_critical_options" },
    },
    {
      path: "auth/token/roles/open",
      rules: "any_policy",
      body: { disallowed_policies: ["admin"], token_period: "1h", orphan: true },
      opening: { allowed_policies_glob: ["*"], default_to_creator_policies: true },
      changes: { allowed_policies_glob: [] },
    },
    {
      path: "identity/mfa/login-enforcement/open",
      rules: "mfa_not_inherited",
      body: { auth_method_types: ["gcp"] },
      opening: { inheritable: false },
      changes: { inheritable: true },
      isOnlyOurs: true,
    },
    {
      path: "open-transit/keys/orders",
      rules: "unused_context",
      body: { auto_rotate_period: "720h" },
      opening: { allow_unused_context: true },
      openedAt: "config",
      changes: { allow_unused_context: undefined },
    },
  ];
}

function databaseCases({ ca }: World): readonly OpenCase[] {
  const login = { username: "admin", password: SECRET, verify_connection: false, allowed_roles: ["a", "b"] };
  const url = `postgresql://{{username}}:{{password}}@${NOWHERE}/shop`;
  const postgres = { ...login, plugin_name: "postgresql-database-plugin", connection_url: url };
  const mysqlUrl = `{{username}}:{{password}}@tcp(${NOWHERE})/`;
  const mysql = { ...login, plugin_name: "mysql-database-plugin" };
  const redis = { ...login, plugin_name: "redis-database-plugin", host: "127.0.0.1", port: 1 };
  return [
    {
      ...UNUSED,
      path: "open-database/config/plain",
      body: { ...postgres, connection_url: `${url}?sslmode=disable&application_name=it's`, tls_ca: ca },
      changes: { ...USED, "connection_details.connection_url": `${url}?sslmode=verify-full&application_name=it's` },
    },
    {
      path: "open-database/config/any-name",
      rules: "any_server_name",
      body: { ...postgres, tls_ca: ca },
      opening: { tls_skip_name_verify: true },
      changes: { "connection_details.tls_skip_name_verify": false },
    },
    {
      path: "open-database/config/mysql",
      rules: "skipped_verification",
      body: { ...mysql, connection_url: `${mysqlUrl}?tls=skip-verify` },
      changes: { "connection_details.connection_url": `${mysqlUrl}?tls=true` },
    },
    {
      ...UNUSED,
      path: "open-database/config/redis",
      rules: "unused_ca,skipped_verification",
      body: { ...redis, ca_cert: ca, insecure_tls: true },
      changes: { ...USED, "connection_details.tls": true, "connection_details.insecure_tls": false },
    },
  ];
}

function providerCases({ ca, provider }: World): readonly OpenCase[] {
  const [plain, secure] = [`http://${provider}/keys`, `https://${provider}/keys`];
  const others = { bound_issuer: PUBLIC_ISSUER, default_role: "@shop's", jwt_supported_algs: ["ES256", "RS256"] };
  return [
    ...["jwt", "oidc"].map((type) => ({
      ...UNUSED,
      path: `auth/open-${type}/config`,
      body: { ...others, jwks_url: plain, jwks_ca_pem: ca },
      changes: { ...USED, jwks_url: secure },
    })),
    {
      ...UNUSED,
      path: "auth/open-misplaced/config",
      body: { jwks_url: plain, oidc_discovery_ca_pem: ca },
      changes: { ...USED, jwks_url: secure, jwks_ca_pem: ca, oidc_discovery_ca_pem: "" },
    },
    {
      ...UNUSED,
      path: "auth/open-pairs/config",
      body: { jwks_pairs: [{ jwks_url: plain, jwks_ca_pem: ca }] },
      changes: { ...USED, jwks_pairs: [{ jwks_url: secure, jwks_ca_pem: ca }] },
      isOnlyOurs: true,
    },
  ];
}

function connectionCases({ ca, provider }: World): readonly OpenCase[] {
  const [plain, secure] = [`http://${provider}`, `https://${provider}`];
  const directory = { url: `ldap://${NOWHERE}`, certificate: ca, insecure_tls: true, binddn: "cn=a", bindpass: SECRET };
  const cluster = { kubernetes_host: plain, kubernetes_ca_cert: ca, disable_local_ca_jwt: true };
  const webhook = { webhook_url: plain, webhook_ca_cert: ca };
  const bucket = {
    storage_type: "aws-s3",
    aws_s3_bucket: "backups",
    path_prefix: "p",
    interval: "24h",
    aws_s3_region: "r",
  };
  const key = { aws_access_key_id: "id", aws_secret_access_key: SECRET };
  return [
    ...["auth/open-ldap/config", "auth/open-kerberos/config/ldap", "open-ldap/config"].map((path) => ({
      ...UNUSED,
      path,
      rules: "unused_ca,skipped_verification",
      body: { ...directory, userdn: "ou=people" },
      changes: { ...USED, starttls: true, insecure_tls: false },
    })),
    {
      ...UNUSED,
      path: "auth/open-kubernetes/config",
      body: { ...cluster, token_reviewer_jwt: SECRET, issuer: "shop" },
      changes: { ...USED, kubernetes_host: secure },
    },
    {
      ...UNUSED,
      path: "open-kubernetes/config",
      body: { ...cluster, service_account_jwt: SECRET },
      changes: { ...USED, kubernetes_host: secure },
    },
    ...[
      {
        path: "open-rabbitmq/config/connection",
        body: { connection_uri: plain, username: "admin", password: SECRET, tls_ca: ca },
        changes: { ...USED, connection_uri: secure },
      },
      {
        path: "open-kv/rotation/shop/db",
        body: { ...webhook, key: "password", period: "720h" },
        changes: { ...USED, webhook_url: secure },
      },
      { path: "sys/approvals/webhook", body: webhook, changes: { ...USED, webhook_url: secure } },
      {
        path: "sys/storage/raft/snapshot-auto/config/open",
        body: { ...bucket, ...key, aws_s3_endpoint: provider, aws_s3_disable_tls: true, aws_s3_ca_certificate: ca },
        changes: { ...USED, aws_s3_disable_tls: false },
      },
    ].map((own) => ({ ...UNUSED, ...own, isOnlyOurs: true as const })),
  ];
}

/** Returns the members that differ between two reads, with their new values. */
export function changesBetween(before: Body, after: Body, prefix = ""): Body {
  const isObject = (value: unknown): value is Body => typeof value === "object" && !!value && !Array.isArray(value);
  const changes = [...new Set([...Object.keys(before), ...Object.keys(after)])].flatMap((name) => {
    const [old, now] = [before[name], after[name]];
    if (isObject(old) && isObject(now)) return Object.entries(changesBetween(old, now, `${prefix}${name}.`));
    return isDeepStrictEqual(old, now) || name === "settings_digest" ? [] : [[prefix + name, now] as const];
  });
  return Object.fromEntries(changes);
}

/** Returns the arguments that a shell passes to the program for a printed command. */
export function wordsOf(command: string, variables: Readonly<Record<string, string>> = VARIABLES): string[] {
  const script = `strongroom() { printf '%s\\0' "$@"; }; ${command}`;
  return execFileSync("/bin/sh", ["-c", script], { encoding: "utf8", env: variables, stdio: "pipe" })
    .split("\0")
    .slice(0, -1);
}
