/**
 * Writes that succeed, in this order, on a new mount. They create the objects that other routes need, and give a walk a
 * valid body to vary. A route without a sample is walked with an empty body.
 */

import { generateKeyPairSync, hash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { LOCALHOST_CERTIFICATE } from "@strongroom/api/testing";

/** The name of every object. */
export const SAMPLE_NAME = "sample";

/** Captures that are not names. */
export const SAMPLE_CAPTURES: Readonly<Record<string, string>> = {
  exported: "internal",
  issuer_ref: "default",
  plaintext: "plaintext",
  urlalgorithm: "sha2-256",
  urlbytes: "8",
};

/** Any executable file can be registered. No walk connects with this plugin, so it never runs. */
export const SAMPLE_PLUGIN_DIRECTORY: string = join(import.meta.dirname, "../../../bin");
const PLUGIN = {
  command: "strongroom",
  sha256: hash("sha256", readFileSync(join(SAMPLE_PLUGIN_DIRECTORY, "strongroom"))),
};

const { publicKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
const PUBLIC_KEY = publicKey.export({ type: "spki", format: "pem" });
const EC = { key_type: "ec", common_name: "example.test" };
const TEXT = "dGV4dA==";
const DIRECTORY = { url: "ldap://127.0.0.1:1", binddn: "cn=admin", bindpass: "p", userdn: "ou=people" };
const CEL_ROLE = { cel_program: { expression: "false" } };
const JWT_ROLE = { role_type: "jwt", user_claim: "sub", bound_subject: "s" };

export const SAMPLE_BODIES: Readonly<Record<string, Readonly<Record<string, unknown>>>> = {
  "sys/policies/acl/*name": { policy: 'path "a" { capabilities = ["read"] }' },
  "sys/policies/password/:name": { policy: 'length = 8\nrule "charset" { charset = "abcdefgh" }' },
  "sys/mounts/*path": { type: "kv" },
  "sys/auth/*path": { type: "userpass" },
  "sys/plugins/catalog/:type/:name": PLUGIN,
  "sys/tools/hash": { input: TEXT },
  "sys/quotas/rate-limit/:name": { rate: 1_000_000 },
  "sys/quotas/lease-count/:name": { max_leases: 1_000_000 },
  "sys/config/ui/headers/:header": { values: ["a"] },
  "sys/storage/raft/snapshot-auto/config/:name": {
    storage_type: "aws-s3",
    interval: "1h",
    path_prefix: "site",
    aws_s3_bucket: "backups",
    aws_s3_endpoint: "http://127.0.0.1:1",
    aws_access_key_id: "id",
    aws_secret_access_key: "secret",
  },
  "auth/token/roles/:role_name": {},
  "identity/entity/name/*name": {},
  "identity/group/name/*name": {},
  "identity/oidc/key/:name": { algorithm: "ES256", allowed_client_ids: ["*"] },
  "identity/oidc/role/:name": { key: SAMPLE_NAME },
  "identity/oidc/scope/:name": {},
  "identity/oidc/assignment/:name": {},
  "identity/oidc/client/:name": { key: SAMPLE_NAME },
  "identity/oidc/provider/:name": {},
  "kv/*path": { a: "b" },
  "cubbyhole/*path": { a: "b" },
  "kv2/data/*path": { data: { a: "b" } },
  "kv2/rotation/*path": { period: "720h" },
  "kv2/references/*path": { keys: { c: "kv2/sample#a" } },
  "kv2/links/:name": {
    direction: "mirror",
    service: "aws",
    region: "eu-west-1",
    endpoint: "http://127.0.0.1:1",
    access_key: "id",
    secret_key: "secret",
    folder: "linked",
    policies: "default",
  },
  "transit/keys/:name": {},
  "transit/keys/:name/reservation": { imported_from: "old/transit/" },
  "transit/encrypt/:name": { plaintext: TEXT },
  "transit/hmac/:name": { input: TEXT },
  "database/config/:name": {
    plugin_name: "postgresql-database-plugin",
    connection_url: "postgresql://admin:p@127.0.0.1:1/shop",
    allowed_roles: ["*"],
    verify_connection: false,
  },
  "database/roles/:name": {
    db_name: SAMPLE_NAME,
    creation_statements: ['CREATE ROLE "{{name}}" PASSWORD {{password}}'],
  },
  // With a name, a repeated write does not add issuers, each of which makes the next write slower.
  "pki/root/generate/:exported": { ...EC, issuer_name: "first", ttl: "100h" },
  "pki/issuers/generate/root/:exported": { ...EC, issuer_name: "second" },
  "pki/root/rotate/:exported": { ...EC, issuer_name: "third" },
  "pki/intermediate/generate/:exported": EC,
  "pki/issuers/generate/intermediate/:exported": EC,
  "pki/keys/generate/internal": { key_type: "ec" },
  "pki/keys/generate/exported": { key_type: "ec" },
  "pki/roles/:name": { key_type: "ec", allow_any_name: true, ttl: "1h" },
  "pki/cel/roles/:name": CEL_ROLE,
  "pki/issue/:role": { common_name: "example.test" },
  "pki/issuer/:issuer_ref/issue/:role": { common_name: "example.test" },
  "rabbitmq/config/connection": {
    connection_uri: "http://127.0.0.1:1",
    username: "u",
    password: "p",
    verify_connection: false,
  },
  "rabbitmq/roles/:name": { tags: "management" },
  "aws/roles/:name": { credential_type: "assumed_role", role_arns: ["arn:aws:iam::123456789012:role/r"] },
  "aws/static-roles/:name": { username: "app", rotation_period: "1h", paused: true, access_key: "a", secret_key: "s" },
  "azure/config": {
    tenant_id: "t",
    client_id: "c",
    client_secret: "s",
    authority_host: "http://127.0.0.1:1",
    graph_endpoint: "http://127.0.0.1:1",
    resource_manager_endpoint: "http://127.0.0.1:1",
  },
  "gcp/config": {
    credentials: JSON.stringify({
      type: "service_account",
      client_email: "a@b",
      private_key: "k",
      token_uri: "http://127.0.0.1:1",
    }),
    custom_endpoint: Object.fromEntries(
      ["api", "crm", "iam", "iamcredentials"].map((api) => [api, "http://127.0.0.1:1"]),
    ),
  },
  "kubernetes/roles/:name": { allowed_kubernetes_namespaces: ["*"], service_account_name: "app" },
  "ldap/config": DIRECTORY,
  "ldap/role/*name": { creation_ldif: "dn: cn={{.Username}}\ncn: a", deletion_ldif: "dn: cn=a\nchangetype: delete" },
  "totp/keys/:name": { key: "JBSWY3DPEHPK3PXP" },
  "ssh/config/ca": { key_type: "ed25519" },
  "ssh/issuers/import": { key_type: "ed25519" },
  "ssh/roles/:role": { key_type: "ca", allow_user_certificates: true, allowed_users: "*", default_user: "u" },
  "ssh/issue/:role": { key_type: "ed25519" },
  "auth/userpass/users/:username": { password: "p" },
  "auth/userpass/users/:username/password": { password: "p" },
  "auth/userpass/login/:username": { password: "p" },
  "auth/approle/role/:role_name": {},
  "auth/aws/role/:role": { bound_iam_principal_arn: ["arn:aws:iam::123456789012:*"], resolve_aws_unique_ids: false },
  "auth/aws/role/:name/role-id": { role_id: "11111111-1111-4111-8111-111111111111" },
  "auth/kubernetes/role/:name": { bound_service_account_names: ["a"], bound_service_account_namespaces: ["b"] },
  "auth/cert/certs/:name": { certificate: LOCALHOST_CERTIFICATE },
  "auth/jwt/config": { jwt_validation_pubkeys: [PUBLIC_KEY] },
  "auth/jwt/role/:name": JWT_ROLE,
  "auth/jwt/cel/role/:name": CEL_ROLE,
  "auth/oidc/cel/role/:name": CEL_ROLE,
  "auth/oidc/role/:name": JWT_ROLE,
  "auth/ldap/config": DIRECTORY,
  "auth/ldap/users/*name": {},
  "auth/ldap/groups/*name": {},
  "auth/kerberos/config/ldap": DIRECTORY,
  "auth/kerberos/groups/*name": {},
  "auth/radius/config": { host: "127.0.0.1", port: 1, secret: "s" },
  "auth/radius/users/*name": {},
  "auth/gcp/role/:name": { type: "gce", bound_projects: ["shop"] },
  "auth/gcp/role/:name/role-id": { role_id: "11111111-1111-4111-8111-111111111111" },
  "auth/gcp/role/:name/service-accounts": { add: ["web@shop.test"] },
  "auth/gcp/role/:name/labels": { add: ["team:shop"] },
  "auth/azure/config": { tenant_id: "shop", resource: "api", authority_host: "http://127.0.0.1:1" },
  "auth/azure/role/:name": { bound_service_principal_ids: ["a"] },
  "auth/github/config": { organization: "shop", organization_id: 1, base_url: "http://127.0.0.1:1" },
  "auth/github/map/teams/:key": { value: "a" },
  "auth/github/map/users/:key": { value: "a" },
  "auth/okta/config": { org_name: "shop", base_url: "http://127.0.0.1:1" },
  "auth/okta/users/*name": {},
  "auth/okta/groups/*name": {},
};

/** Samples that only the walks send. With an empty body, each write would generate an RSA key of 4096 bits. */
export const WALK_BODIES: typeof SAMPLE_BODIES = { "ssh/issuers/import/:issuer_name": { key_type: "ed25519" } };

/** Bodies in which `$` is a secret inside a text or a map, in each spelling that the route takes. They extend its sample. */
export const SAMPLE_SECRETS: Readonly<Record<string, readonly Readonly<Record<string, unknown>>[]>> = {
  "sys/audit/*path": [
    { type: "http", options: { uri: "http://127.0.0.1:1", headers: '{"Authorization":"Bearer $"}' } },
    { type: "http", options: { uri: "http://127.0.0.1:1", headers: '{"$' } },
  ],
  "database/config/:name": [
    ...[
      "host=127.0.0.1 port=1 user=admin password = $",
      "host=127.0.0.1 port=1 user=admin password='correct $ battery'",
      "postgresql://admin:$@127.0.0.1:1/shop",
      "postgresql://127.0.0.1:1/shop?user=admin&pass%77ord=$",
    ].map((url) => ({ connection_url: url })),
    { plugin_name: "mysql-database-plugin", connection_url: "admin:a@b/$@tcp(127.0.0.1:1)/shop" },
    { plugin_name: "mongodb-database-plugin", connection_url: "mongodb://admin:$@127.0.0.1:1/admin" },
    { pem_json: '{"private_key":"$"}' },
  ],
  "database/roles/:name": [{ credential_config: { ca_private_key: "$" } }, { credential_config: "ca_private_key=$" }],
  "transit/encrypt/:name": [{ batch_input: [{ plaintext: "$" }] }],
  "kv2/data/*path": [{ data: { a: { b: ["$"] } } }],
};
