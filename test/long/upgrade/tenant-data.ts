/** The data that came with cluster version 6: namespaces, identities, quotas and the engines with keys. */
import { partialDeepStrictEqual, strictEqual } from "node:assert";
import type { Api } from "./api.ts";
import type { StoredData } from "./stored-data.ts";

const PLAINTEXT = "Y2FyZA==";
/** Each check rewrites this policy, which raises its version. */
const NOTES = { policy: 'path "kv/note" { capabilities = ["create", "read", "update"] }' };
const MOUNTS = ["kv", "transit", "pki", "ssh", "totp"];
const WRITES: readonly (readonly [string, object])[] = [
  ["sys/quotas/rate-limit/shop", { path: "shop/", rate: 10_000 }],
  ["shop/sys/auth/userpass", { type: "userpass" }],
  ["shop/sys/policies/acl/staff", { policy: 'path "kv/app" { capabilities = ["read"] }' }],
  ["shop/auth/userpass/users/ada", { password: "lovelace" }],
  ["shop/kv/app", { password: "tenant" }],
  ["shop/transit/keys/cards", { auto_rotate_period: "24h" }],
  ["shop/pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "1h" }],
  ["shop/ssh/config/ca", { key_type: "ed25519" }],
  ["shop/totp/keys/ada", { key: "JBSWY3DPEHPK3PXP" }],
  ["shop/identity/oidc/key/main", { algorithm: "ES256" }],
];

export async function storeTenantData({ send, call, readAll }: Api): Promise<StoredData> {
  await call(0, "sys/namespaces/shop", {});
  for (const type of MOUNTS) await call(0, `shop/sys/mounts/${type}`, { type });
  for (const [path, body] of WRITES) await call(0, path, body);
  await call(0, "shop/pki/root/generate/internal", { common_name: "Shop", key_type: "ec", ttl: "48h" });
  const { ciphertext } = (await call(0, "shop/transit/encrypt/cards", { plaintext: PLAINTEXT })).data;
  const logIn = async (node: number) =>
    (await call(node, "shop/auth/userpass/login/ada", { password: "lovelace" })).auth;
  const { client_token: token, entity_id: entityId } = await logIn(0);
  await call(0, "shop/sys/policies/acl/notes", NOTES);
  await call(0, "shop/identity/group/name/staff", { policies: ["staff", "notes"], member_entity_ids: [entityId] });
  const paths = [...WRITES.map(([path]) => path), "shop/identity/group/name/staff"];
  const before = await readAll(0, paths);

  return {
    async verify(node) {
      partialDeepStrictEqual(await readAll(node, paths), before);
      strictEqual((await logIn(node)).entity_id, entityId);
      strictEqual((await call(node, "shop/transit/decrypt/cards", { ciphertext })).data["plaintext"], PLAINTEXT);
      const { serial_number } = (await call(node, "shop/pki/issue/web", { common_name: "shop.test" })).data;
      await call(node, "shop/pki/revoke", { serial_number });
      await call(node, "shop/kv/app", undefined, token);
      // A policy that another node withdraws stops the next write here, whichever release either runs.
      const other = (node + 1) % 3;
      await call(node, "shop/kv/note", { node }, token);
      await call(other, "shop/sys/policies/acl/notes", { policy: 'path "kv/*" { capabilities = ["read"] }' });
      strictEqual((await send(node, "shop/kv/note", { node }, token)).status, 403);
      await call(other, "shop/sys/policies/acl/notes", NOTES);
    },
    async consume(node) {
      await call(node, "shop/sys/leases/revoke-prefix/auth/userpass/login/ada", {});
      strictEqual((await send(node, "shop/kv/app", undefined, token)).status, 403);
    },
  };
}
