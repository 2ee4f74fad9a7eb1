/** The engines with keys of their own. Their scheduled work shows whether the jobs of old rows run. */
import type { Reply, Writer, Writes } from "./writer.ts";

const PLAINTEXT = "Y2FyZA==";
const WRITES: Writes = [
  ["transit/keys/signing", { type: "ed25519" }],
  ["pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "1h", generate_lease: true }],
  ["ssh/config/ca", { key_type: "ed25519" }],
  ["ssh/roles/user", { key_type: "ca", allow_user_certificates: true, allowed_users: "*", default_user: "ada" }],
  ["totp/keys/ada", { key: "JBSWY3DPEHPK3PXP" }],
];

export async function storeEngineData(writer: Writer): Promise<void> {
  for (const type of ["transit", "pki", "ssh", "totp"]) await writer.call(`sys/mounts/${type}`, { type });
  await writer.store(WRITES);
  await storeTransit(writer);
  await storeCertificates(writer);
  writer.expect("lasting", { path: "totp/code/ada" }, { path: "ssh/issue/user", body: { key_type: "ed25519" } });
}

/** Stores two keys that rotate each day. A job rotates that of identity tokens, and its next use that of transit. */
export async function storeRotatingKeys(writer: Writer): Promise<void> {
  const daily = { algorithm: "ES256", rotation_period: "24h", verification_ttl: "48h", allowed_client_ids: ["*"] };
  await writer.store([
    ["identity/oidc/key/daily", daily],
    ["identity/oidc/role/app", { key: "daily", ttl: "1h" }],
    ["transit/keys/cards", { auto_rotate_period: "24h" }],
  ]);
  const encrypt = { path: "transit/encrypt/cards", body: { plaintext: PLAINTEXT } };
  const { ciphertext } = (await writer.call(encrypt.path, encrypt.body)).data;
  const decrypt = { path: "transit/decrypt/cards", body: { ciphertext }, returns: { data: { plaintext: PLAINTEXT } } };
  const published = "identity/oidc/.well-known/keys";
  const { keys } = (await writer.call(published)) as Reply & { readonly keys: readonly object[] };
  writer.expect("lasting", decrypt, { path: published, returns: { keys } });
  writer.expect(
    "nextDay",
    { path: published, returns: { keys: [...keys, {}].map(() => ({})) }, waits: true },
    { ...encrypt, returns: { data: { key_version: 2 } } },
    decrypt,
  );
}

async function storeTransit(writer: Writer): Promise<void> {
  await storeRotatingKeys(writer);
  const input = PLAINTEXT;
  const { signature } = (await writer.call("transit/sign/signing", { input })).data;
  await writer.call("transit/keys/signing/rotate", {});
  writer.keep({ path: "transit/hmac/cards", body: { input } }, { path: "transit/sign/signing", body: { input } });
  writer.expect("lasting", {
    path: "transit/verify/signing",
    body: { input, signature },
    returns: { data: { valid: true } },
  });
}

async function storeCertificates(writer: Writer): Promise<void> {
  const root = await writer.call("pki/root/generate/internal", { common_name: "Shop", key_type: "ec", ttl: "480h" });
  const issue = { path: "pki/issue/web", body: { common_name: "shop.test" } };
  const [revoked, leased] = [await writer.call(issue.path, issue.body), await writer.call(issue.path, issue.body)];
  await writer.call("pki/revoke", { serial_number: revoked.data["serial_number"] });
  const lease = { lease_id: leased.lease_id };
  const leasedSerial = String(leased.data["serial_number"]);

  writer.keep("pki/issuer/default", `pki/cert/${String(revoked.data["serial_number"])}`, `pki/cert/${leasedSerial}`);
  writer.keep("pki/certs/revoked?list=true", { path: "sys/leases/lookup", body: lease });
  writer.expect("lasting", { ...issue, returns: { data: { issuing_ca: root.data["certificate"] } } });
  writer.expect(
    "once",
    { path: "sys/leases/revoke", body: lease },
    { path: "pki/certs/revoked?list=true", returns: { data: { keys: [leasedSerial] } }, waits: true },
  );
}
