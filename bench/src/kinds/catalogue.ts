/** The kinds of request, in the order of a run. Those that change what later requests would find come last. */
import { execFileSync } from "node:child_process";
import { generateKeyPairSync, randomBytes } from "node:crypto";
import type { StrongroomClient } from "@strongroom/client";
import { present } from "@strongroom/runtime";
import type { Request } from "../connection.ts";
import { inParallel } from "../in-parallel.ts";
import { KEYS } from "../wrk.ts";
import { type Fixtures, secretOf } from "./fixtures.ts";

/** Returns the n-th request of a kind. */
type Requests = (n: number) => Request;

export interface Kind {
  readonly name: string;
  /** Creates what the requests need. */
  prepare(fixtures: Fixtures): Promise<Requests> | Requests;
  /** A login sends no token. Other requests have the application's, unless they name another. */
  readonly isLogin?: true;
  /** All clients write the same row. */
  readonly hasBusyRow?: true;
  /** OpenBao's standbys answer it with status 500, so its clients use the active node. */
  readonly failsOnStandby?: true;
  /** Sends the n-th request to Strongroom through gRPC. The peers get it through HTTP, and the medians leave the kind out. */
  readonly grpc?: (client: StrongroomClient, n: number) => Promise<unknown>;
  /** The known reason for a lower rate than a peer's. */
  readonly paysFor?: string;
}

const INPUT = randomBytes(256).toString("base64");
const AES = "aes256-gcm96";
const HOST = { common_name: "web.bench.test" };
const RENEW = "auth/token/renew-self";
const USES = 100_000_000;
const BUSY_ROW = { hasBusyRow: true, paysFor: "the nodes race for one row, and the losers run again" } as const;

export const KINDS: readonly Kind[] = [
  { name: "KV write", prepare: writes },
  { name: "KV read", prepare: (f) => reads(f, [{}]) },
  {
    name: "KV write, gRPC",
    prepare: writes,
    grpc: (client, n) => client.kv("secret").put(secretName(n), secretOf(n).data),
  },
  {
    name: "KV read, gRPC",
    prepare: (f) => reads(f, [{}]),
    grpc: async (client, n) => present(await client.kv("secret").get(secretName(n)), "the secret exists"),
  },
  {
    name: "KV read, 20 groups",
    async prepare(f) {
      const { client_token: token } = await f.write("auth/jwt/login", await f.personLogin());
      return reads(f, [{ token: String(token) }]);
    },
  },
  {
    name: "KV read, 50 keys",
    prepare: (f) => readsOf(f, "keys", Object.fromEntries(times(50, (i) => [`SETTING_${i}`, `${i}`.padEnd(24, "v")]))),
  },
  { name: "KV read, 100 KB", prepare: (f) => readsOf(f, "large", { file: "f".repeat(100_000) }) },
  {
    name: "KV read, 50 policies",
    async prepare(f) {
      const teams = await inParallel(50, async (team) => {
        const policy = times(40, (i) => readRule(`team-${team}/+/app-${i}`)).join("\n");
        await f.write(`sys/policies/acl/team-${team}`, { policy });
        return `team-${team}`;
      });
      return reads(f, [{ token: await f.newToken({ policies: [...teams, "bench"] }) }]);
    },
  },
  {
    name: "KV read, 1,000 tokens",
    async prepare(f) {
      const variants = (await f.manyTokens()).map((token) => ({ token }));
      return reads(f, variants);
    },
  },
  {
    name: "KV read, new connection",
    paysFor: "a TLS handshake costs more in Node than in Go",
    prepare: (f) => reads(f, [{ header: "Connection: close" }]),
  },
  { name: "KV list, 1,000 names", prepare: (f) => f.secrets().then(() => always("secret/metadata/bench?list=true")) },
  { name: "mount lookup", prepare: () => always("sys/internal/ui/mounts/secret/bench/0") },
  { name: "token lookup", prepare: () => always("auth/token/lookup-self") },
  {
    name: "renew 1,000 tokens",
    paysFor: "the commit on three nodes takes about half of its CPU time, and the renewal itself a tenth",
    async prepare(f) {
      const tokens = await f.manyTokens();
      return (n) => ({ ...post(RENEW, {}), token: String(tokens[n % tokens.length]) });
    },
  },
  { name: "renew one token", ...BUSY_ROW, prepare: () => always(RENEW, {}) },
  { name: "write one secret", ...BUSY_ROW, prepare: () => (n) => post("secret/data/busy", { data: { n } }) },
  {
    name: "one counted token",
    ...BUSY_ROW,
    prepare: async (f) => reads(f, [{ token: await f.newToken({ num_uses: USES }) }]),
  },
  { name: "one counted secret ID", ...BUSY_ROW, isLogin: true, prepare: (f) => appRoleLogins(f, USES) },
  { name: "AppRole login", isLogin: true, prepare: (f) => appRoleLogins(f, 0) },
  { name: "JWT login", isLogin: true, prepare: async (f) => always("auth/jwt/login", await f.jwtLogin("service")) },
  {
    name: "JWT login, batch token",
    isLogin: true,
    paysFor: "a majority confirms that its role and keys are current",
    prepare: async (f) => always("auth/jwt/login", await f.jwtLogin("batch")),
  },
  {
    name: "JWT login, 20 groups",
    isLogin: true,
    prepare: async (f) => always("auth/jwt/login", await f.personLogin()),
  },
  {
    name: "password login",
    isLogin: true,
    paysFor: "the hash is argon2id with 19 MiB of memory, and the peers' is bcrypt",
    async prepare(f) {
      const password = crypto.randomUUID();
      await f.write("sys/auth/userpass", { type: "userpass" });
      await f.write("auth/userpass/users/ada", { password, token_policies: ["bench"] });
      return always("auth/userpass/login/ada", { password });
    },
  },
  { name: "encrypt", prepare: transit("encrypt", AES, { plaintext: INPUT }) },
  {
    name: "encrypt 100 values",
    paysFor: "the audit records have an HMAC of each value, which takes as long as its encryption",
    prepare: transit("encrypt", AES, { batch_input: Array(100).fill({ plaintext: INPUT }) }),
  },
  {
    name: "decrypt",
    async prepare(f) {
      const key = await f.transitKey(AES);
      const { ciphertext } = await f.write(`transit/encrypt/${key}`, { plaintext: INPUT });
      return always(`transit/decrypt/${key}`, { ciphertext });
    },
  },
  { name: "sign, Ed25519", prepare: transit("sign", "ed25519", { input: INPUT }) },
  { name: "sign, RSA", prepare: transit("sign", "rsa-2048", { input: INPUT }) },
  {
    name: "verify, P-256",
    async prepare(f) {
      const key = await f.transitKey("ecdsa-p256");
      const { signature } = await f.write(`transit/sign/${key}`, { input: INPUT });
      return always(`transit/verify/${key}`, { signature, input: INPUT });
    },
  },
  { name: "PKI issue", prepare: async (f) => always(`pki/issue/${await f.pkiRole("stored")}`, HOST) },
  { name: "PKI issue, not stored", prepare: async (f) => always(`pki/issue/${await f.pkiRole("unstored")}`, HOST) },
  {
    name: "PKI sign",
    paysFor: "reading and verifying the request takes a sixth of a worker's time, and the signature a seventh",
    prepare: async (f) => always(`pki/sign/${await f.pkiRole("unstored")}`, { csr: newCsr() }),
  },
  {
    name: "SSH sign",
    paysFor: "it commits the holder and the serial, so that an offboarding can name the certificate",
    async prepare(f) {
      await f.mount("ssh");
      await f.write("ssh/config/ca", { key_type: "ssh-ed25519" });
      await f.write("ssh/roles/user", { key_type: "ca", allowed_users: "ada", allow_user_certificates: true });
      return always("ssh/sign/user", { valid_principals: "ada", ttl: "1h", public_key: newSshKey() });
    },
  },
  {
    name: "OIDC token",
    async prepare(f) {
      await f.write("identity/oidc/key/bench", { allowed_client_ids: ["*"] });
      await f.write("identity/oidc/role/bench", { key: "bench" });
      return always("identity/oidc/token/bench");
    },
  },
  {
    name: "TOTP code",
    async prepare(f) {
      await f.mount("totp");
      await f.write("totp/keys/ada", { issuer: "bench", account_name: "ada", generate: true, exported: false });
      return always("totp/code/ada");
    },
  },
  {
    name: "wrap a value",
    failsOnStandby: true,
    prepare: () => (n) => ({ ...post("sys/wrapping/wrap", { n }), header: "X-Vault-Wrap-TTL: 24h" }),
  },
  { name: "new token", prepare: () => always("auth/token/create", { ttl: "24h" }) },
  { name: "new secret ID", prepare: () => always("auth/approle/role/bench/secret-id", {}) },
  { name: "new secret", prepare: () => (n) => post(`secret/data/new/${n}`, { data: { n } }) },
  { name: "new role", prepare: () => (n) => post(`auth/approle/role/new-${n}`, { token_policies: ["bench"] }) },
  { name: "new transit key", prepare: (f) => f.mount("transit").then(() => (n) => post(`transit/keys/new-${n}`, {})) },
  {
    name: "new PostgreSQL user",
    paysFor: "it takes two commits, so that a crash cannot leave a user without a lease",
    async prepare(f) {
      await f.mount("database");
      await f.write("database/config/bench", { ...(await f.postgres.connection()), allowed_roles: ["reader"] });
      const sql = `CREATE USER "{{name}}" IN ROLE pg_read_all_data PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`;
      await f.write("database/roles/reader", { db_name: "bench", creation_statements: [sql], default_ttl: "24h" });
      return always("database/creds/reader");
    },
  },
  { name: "new policy", prepare: () => (n) => post(`sys/policies/acl/new-${n}`, { policy: readRule("shop") }) },
  { name: "new entity", prepare: () => (n) => post("identity/entity", { name: `new-${n}` }) },
  { name: "new group", prepare: () => (n) => post("identity/group", { name: `new-${n}`, policies: ["bench"] }) },
];

function post(path: string, body: object): Request {
  return { path, body: JSON.stringify(body) };
}

function always(path: string, body?: object): Requests {
  const request = body === undefined ? { path } : post(path, body);
  return () => request;
}

function secretName(n: number): string {
  return `bench/${n % KEYS}`;
}

function secretPath(n: number): string {
  return `secret/data/${secretName(n)}`;
}

async function writes(f: Fixtures): Promise<Requests> {
  await f.secrets();
  return (n) => post(secretPath(n), secretOf(n));
}

/** Reads all secrets of the folder in turn, with each variant in turn. */
async function reads(f: Fixtures, variants: readonly Omit<Request, "path">[]): Promise<Requests> {
  await f.secrets();
  return (n) => ({ path: secretPath(n), ...variants[n % variants.length] });
}

async function readsOf(f: Fixtures, name: string, data: object): Promise<Requests> {
  await f.write(`secret/data/${name}`, { data });
  return always(`secret/data/${name}`);
}

/** With 0 `uses`, the secret ID is not counted. */
async function appRoleLogins(f: Fixtures, uses: number): Promise<Requests> {
  const [role, role_id] = [`auth/approle/role/uses-${uses}`, crypto.randomUUID()];
  await f.write(role, { secret_id_num_uses: uses, token_ttl: "24h", token_policies: ["bench"] });
  await f.write(`${role}/role-id`, { role_id });
  const { secret_id } = await f.write(`${role}/secret-id`);
  return always("auth/approle/login", { role_id, secret_id });
}

function transit(operation: "encrypt" | "sign", keyType: string, body: object): Kind["prepare"] {
  return async (f) => always(`transit/${operation}/${await f.transitKey(keyType)}`, body);
}

function readRule(folder: string): string {
  return `path "secret/data/${folder}/*" { capabilities = ["read"] }`;
}

/** Returns a request as cert-manager makes it for a service: with the names in the cluster, and the default key usages. */
function newCsr(): string {
  const names = [HOST.common_name, "web.shop.svc", "web.shop.svc.cluster.local"].map((name) => `DNS:${name}`);
  const args = [
    `req -subj /CN=${HOST.common_name} -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout -`,
    `-addext subjectAltName=${names.join()} -addext keyUsage=critical,digitalSignature,keyEncipherment`,
  ].join(" ");
  const pems = execFileSync("openssl", args.split(" "), { encoding: "utf8", stdio: "pipe" });
  return pems.slice(pems.indexOf("-----BEGIN CERTIFICATE REQUEST"));
}

/** Returns a public key in the format of RFC 8709 §4. */
function newSshKey(): string {
  const point = generateKeyPairSync("ed25519").publicKey.export({ format: "der", type: "spki" }).subarray(-32);
  const fields = [Buffer.from("ssh-ed25519"), point].flatMap((field) => [Buffer.of(0, 0, 0, field.length), field]);
  return `ssh-ed25519 ${Buffer.concat(fields).toString("base64")}`;
}

function times<const T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index));
}
