/** Fills the source of a complete move with an object of each kind whose key or password no read shows. */
import { createHmac, generateKeyPairSync, type KeyObject, sign } from "node:crypto";
import { fromBase32 } from "@strongroom/logical";
import type { Postgres } from "@strongroom/secrets/testing";
import { KEYTAB, PING_SETTINGS } from "../../quick/transfer/secret-files.ts";
import type { RaftPeer } from "../../support/raft-peer.ts";
import { PASSWORD } from "../directory/slapd.ts";

export type Body = Readonly<Record<string, unknown>>;
/** Sends a request below the namespace of the test, and returns the data of the response. */
export type Ask = (method: string, path: string, body?: Body) => Promise<Record<string, string>>;

interface Services {
  readonly postgres: Postgres;
  readonly directory: Body;
  /** Serves the discovery document of an OIDC provider. */
  readonly providerUrl: string;
  /** False for OpenBao, which lacks the clouds and the directories. */
  readonly isVault: boolean;
}

export const TEXT = btoa("the plaintext");
export const CONTEXT = btoa("tenant");
const NOWHERE = "https://127.0.0.1:1";
const GOOGLE_KEY = generateKeyPairSync("rsa", { modulusLength: 2048 }).privateKey.export({
  type: "pkcs8",
  format: "pem",
});
const GOOGLE_FILE = JSON.stringify({
  type: "service_account",
  client_email: "old@shop.iam.gserviceaccount.com",
  client_id: "1",
  private_key_id: "2",
  private_key: GOOGLE_KEY,
  project_id: "shop",
});
const REVIEWER = [{ alg: "HS256" }, { sub: "reviewer" }, "mac"]
  .map((part) => Buffer.from(JSON.stringify(part)).toString("base64url"))
  .join(".");
const AZURE = { tenant_id: "t", client_id: "c", client_secret: "azure-secret" };
const DIRECTORY = { url: "ldap://127.0.0.1:1", binddn: "cn=admin", bindpass: "bind-secret", userdn: "ou=people" };

/** Settings with a secret for a system that the test does not run. The first segment after `auth/` is also the type. */
function settingsWithSecrets({ isVault, providerUrl }: Services): Readonly<Record<string, Body>> {
  return {
    "kubernetes/config": { kubernetes_host: NOWHERE, service_account_jwt: REVIEWER, disable_local_ca_jwt: true },
    "rabbitmq/config/connection": {
      connection_uri: NOWHERE,
      username: "u",
      password: "rabbit-secret",
      verify_connection: false,
    },
    "auth/kubernetes/config": { kubernetes_host: NOWHERE, token_reviewer_jwt: REVIEWER, disable_local_ca_jwt: true },
    "auth/oidc/config": {
      oidc_discovery_url: providerUrl,
      oidc_client_id: "secrets",
      oidc_client_secret: "oidc-secret",
    },
    ...(isVault && {
      "auth/ldap/config": DIRECTORY,
      "auth/radius/config": { host: "127.0.0.1", secret: "radius-secret" },
      "auth/kerberos/config/ldap": DIRECTORY,
      "auth/kerberos/config": { keytab: KEYTAB.toString("base64"), service_account: "a" },
      "aws/config/root": { access_key: "AKIAOLD", secret_key: "aws-secret" },
      "azure/config": { ...AZURE, subscription_id: "s" },
      "gcp/config": { credentials: GOOGLE_FILE },
      "auth/aws/config/client": { access_key: "AKIAOLD", secret_key: "aws-secret" },
      "auth/azure/config": { ...AZURE, resource: "https://management.azure.com" },
      "auth/gcp/config": { credentials: GOOGLE_FILE },
      "auth/okta/config": { org_name: "shop", api_token: "okta-secret" },
    }),
  };
}

export const MFA_SERVICES: Readonly<Record<string, Body>> = {
  duo: { api_hostname: "127.0.0.1:1", integration_key: "duo-id", secret_key: "duo-secret" },
  okta: { org_name: "shop", api_token: "okta-secret" },
  pingid: { settings_file_base64: btoa(PING_SETTINGS) },
};

export const TRANSIT_KEYS: Readonly<Record<string, Body>> = {
  plain: {},
  convergent: { derived: true, convergent_encryption: true },
  chacha: { type: "chacha20-poly1305" },
  hourly: { auto_rotate_period: "1h" },
  mac: { type: "hmac", key_size: 32 },
  ecdsa: { type: "ecdsa-p256" },
  ed25519: { type: "ed25519", derived: true },
  rsa: { type: "rsa-2048" },
};

/** Returns what the clients of the source hold afterwards. */
export async function fillWithSecrets(source: RaftPeer, namespace: string, services: Services) {
  const ask: Ask = (method, path, body) => source.ask(method, namespace + path, body);
  const post = (path: string, body: Body = {}) => ask("POST", path, body);
  const settings = settingsWithSecrets(services);
  const mounts = [
    "transit",
    "pki",
    "ssh",
    "totp",
    "database",
    "auth/userpass",
    "auth/cert",
    ...(services.isVault ? ["ldap"] : []),
  ];
  for (const path of new Set([...mounts, ...Object.keys(settings).map((each) => each.split("/config")[0] ?? "")])) {
    await post(path.startsWith("auth/") ? `sys/${path}` : `sys/mounts/${path}`, { type: path.replace("auth/", "") });
  }
  const pki = await fillPki(ask, `${source.address}/v1/${namespace}pki`);
  for (const [path, body] of Object.entries(settings)) {
    await post(path, {
      ...body,
      ...(path === "auth/kubernetes/config" && { kubernetes_ca_cert: pki.root["certificate"] }),
    });
  }
  await post("auth/cert/crls/old", { crl: (await ask("GET", "pki/cert/crl"))["certificate"] });
  await post("auth/cert/certs/web", { certificate: pki.root["certificate"] });
  await post("ssh/config/ca", { key_type: "ed25519" });
  await post("ssh/roles/people", { key_type: "ca", allow_user_certificates: true, allowed_users: "*" });
  await post("totp/keys/mail", { generate: true, issuer: "Mail", account_name: "ada", algorithm: "SHA256", digits: 8 });
  if (services.isVault) {
    await post("ldap/config", services.directory);
    await post("ldap/static-role/batch", { username: "batch", rotation_period: "1h" });
    await post("ldap/library/desk", { service_account_names: ["desk"] });
    await post("ldap/rotate-root");
  }
  const held = { settings, pki, ciphertexts: await fillTransit(ask), people: await fillPeople(ask) };
  // The source undoes a failed rotation after a minute, so this comes last.
  await fillDatabase(ask, services.postgres);
  return held;
}

/** Returns a ciphertext of the first version of each key that encrypts. */
async function fillTransit(ask: Ask): Promise<Record<string, string>> {
  const ciphertexts: Record<string, string> = {};
  for (const [name, settings] of Object.entries(TRANSIT_KEYS)) {
    await ask("POST", `transit/keys/${name}`, settings);
    if (!/hmac|ecdsa|ed25519/.test(String(settings["type"]))) {
      const request = { plaintext: TEXT, ...(settings["derived"] === true && { context: CONTEXT }) };
      ciphertexts[name] = (await ask("POST", `transit/encrypt/${name}`, request))["ciphertext"] ?? "";
    }
    if (name !== "rsa") await ask("POST", `transit/keys/${name}/rotate`);
  }
  await ask("POST", "transit/keys/plain/config", { min_decryption_version: 2 });
  await ask("POST", "transit/keys/trimmed");
  for (let count = 0; count < 3; count++) await ask("POST", "transit/keys/trimmed/rotate");
  await ask("POST", "transit/keys/trimmed/config", { min_decryption_version: 3, min_encryption_version: 4 });
  await ask("POST", "transit/keys/trimmed/trim", { min_available_version: 2 });
  return ciphertexts;
}

async function fillPki(ask: Ask, url: string) {
  const post = (path: string, body: Body = {}) => ask("POST", `pki/${path}`, body);
  const root = await post("root/generate/internal", {
    key_type: "ec",
    common_name: "Root",
    key_name: "first",
    ttl: "700h",
  });
  const spare = await post("keys/generate/internal", { key_type: "ed25519", key_name: "spare" });
  await post("roles/web", { key_type: "ec", allow_any_name: true, ttl: "1h" });
  const [good, revoked] = [
    await post("issue/web", { common_name: "a.test" }),
    await post("issue/web", { common_name: "b.test" }),
  ];
  await post("revoke", { serial_number: revoked["serial_number"] });
  await ask("POST", "sys/mounts/pki/tune", { allowed_response_headers: ["Replay-Nonce", "Link", "Location"] });
  await post("config/cluster", { path: url });
  await post("config/acme", { enabled: true });
  const accountKey = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const jwk = accountKey.publicKey.export({ format: "jwk" });
  const payload = { termsOfServiceAgreed: true, contact: ["mailto:ada@example.org"] };
  const created = await acmeRequest({ at: url, named: url }, "new-account", {
    key: accountKey.privateKey,
    header: { jwk },
    payload,
  });
  const account = { url: created.headers.get("location") ?? "", key: accountKey.privateKey };
  return { root, spare, good, revoked, account, url, binding: await post("acme/new-eab") };
}

/** Sends a signed request to the mount `at`, which its clients know as `named`. */
export async function acmeRequest(
  { at, named }: Record<"at" | "named", string>,
  path: string,
  { key, header, payload }: { key: KeyObject; header: Body; payload: Body },
): Promise<Response> {
  const nonce = (await fetch(`${at}/acme/new-nonce`)).headers.get("replay-nonce");
  const [head, body] = [{ alg: "ES256", nonce, url: `${named}/acme/${path}`, ...header }, payload].map((part) =>
    Buffer.from(JSON.stringify(part)).toString("base64url"),
  );
  const signature = sign("sha256", Buffer.from(`${head}.${body}`), { key, dsaEncoding: "ieee-p1363" }).toString(
    "base64url",
  );
  const headers = { "Content-Type": "application/jose+json" };
  return fetch(`${at}/acme/${path}`, {
    method: "POST",
    headers,
    body: JSON.stringify({ protected: head, payload: body, signature }),
  });
}

/**
 * The connection `stuck` has failed to rotate. The role `stuck` will fail to, until the table `later` exists. The sequence
 * `attempts` counts its rotations.
 */
async function fillDatabase(ask: Ask, postgres: Postgres): Promise<void> {
  const { url } = postgres;
  for (const name of ["shop_admin", "stuck_admin", "inline_admin", "batch", "stuck"]) {
    await postgres.query(`CREATE ROLE ${name} SUPERUSER LOGIN PASSWORD '${PASSWORD}'`);
  }
  const post = (path: string, body: Body = {}) => ask("POST", `database/${path}`, body);
  const connection = {
    plugin_name: "postgresql-database-plugin",
    connection_url: url,
    password: PASSWORD,
    allowed_roles: "*",
  };
  const failing = ["SELECT 1/0"];
  await post("config/shop", { ...connection, username: "shop_admin" });
  await post("rotate-root/shop");
  await post("config/stuck", { ...connection, username: "stuck_admin", root_rotation_statements: failing });
  const inline = url.replace("{{username}}:{{password}}", `inline_admin:${PASSWORD}`);
  await post("config/inline", { ...connection, password: undefined, connection_url: inline });
  for (const name of ["shop", "stuck", "inline"]) {
    await post(`roles/of-${name}`, {
      db_name: name,
      creation_statements: `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}'`,
    });
  }
  await post("rotate-root/stuck").catch(() => undefined);
  const role = (username: string): Body => ({ db_name: "shop", username, rotation_period: "1h" });
  for (const name of ["batch", "stuck"]) await post(`static-roles/${name}`, role(name));
  await postgres.query("CREATE SEQUENCE attempts");
  const statements = [
    "SELECT nextval('attempts')",
    "SELECT FROM later",
    `ALTER ROLE "{{name}}" PASSWORD '{{password}}'`,
  ];
  await post("static-roles/stuck", { ...role("stuck"), rotation_statements: statements });
}

async function fillPeople(ask: Ask) {
  const post = (path: string, body: Body = {}) => ask("POST", path, body);
  const { accessor } = await ask("GET", "sys/auth/userpass");
  await post("sys/policies/acl/person", { policy: 'path "identity/oidc/token/*" { capabilities = ["read"] }' });
  const entities: Record<string, string> = {};
  for (const name of ["ada", "bo", "cy", "di"]) {
    await post(`auth/userpass/users/${name}`, { password: `${name}-password`, token_policies: "person" });
    entities[name] = (await post("identity/entity", { name }))["id"] ?? "";
    await post("identity/entity-alias", { name, mount_accessor: accessor, canonical_id: entities[name] });
  }
  const services: Record<string, string> = {};
  for (const [type, body] of Object.entries(MFA_SERVICES)) {
    services[type] = (await post(`identity/mfa/method/${type}`, body))["method_id"] ?? "";
  }
  const { method_id } = await post("identity/mfa/method/totp", { issuer: "Shop" });
  const enrol = async (name: string) =>
    (await post("identity/mfa/method/totp/admin-generate", { method_id, entity_id: entities[name] }))["url"] ?? "";
  const seed = await enrol("bo");
  for (const name of ["cy", "di"]) await enrol(name);
  await post("identity/mfa/method/totp/admin-destroy", { method_id, entity_id: entities["cy"] });
  await post("identity/mfa/login-enforcement/bo", {
    mfa_method_ids: [method_id],
    identity_entity_ids: [entities["bo"]],
  });
  await post("identity/oidc/config", { issuer: "https://secrets.example.org" });
  await post("identity/oidc/key/apps", { algorithm: "ES256", allowed_client_ids: ["*"] });
  await post("identity/oidc/role/app", { key: "apps", ttl: "1h" });
  await post("identity/oidc/client/wiki", { redirect_uris: "https://wiki.example.org/back", assignments: "allow_all" });
  return { entities, methodId: method_id ?? "", seed, services };
}

/** Returns the current code of an `otpauth` URL with the default settings (RFC 6238). */
export function codeOf(url: string): string {
  const counter = Buffer.alloc(8);
  counter.writeBigUInt64BE(BigInt(Math.floor(Date.now() / 30_000)));
  const mac = createHmac("sha1", fromBase32(new URL(url).searchParams.get("secret") ?? "") ?? "")
    .update(counter)
    .digest();
  return String((mac.readUInt32BE((mac.at(-1) ?? 0) % 16) % 2 ** 31) % 1e6).padStart(6, "0");
}
