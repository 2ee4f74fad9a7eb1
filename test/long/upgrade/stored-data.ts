/** One of each kind of data that release 0.1.0 stores, and the requests that show it to be intact. */
import { deepStrictEqual, partialDeepStrictEqual, strictEqual } from "node:assert";
import type { LocalCluster } from "@strongroom/cli";
import type { Answer, Api } from "./api.ts";

export interface StoredData {
  /** Throws unless the node returns all data unchanged, and accepts the old credentials and a write. */
  verify(node: number): Promise<void>;
  /** Unwraps and revokes, which works once, and again after a restore. Throws if either has no effect. */
  consume?(node: number, isRestored: boolean): Promise<void>;
  /** Stops the servers that the data refers to. */
  close?(): Promise<void>;
}

const WRITES: readonly (readonly [string, object])[] = [
  ["sys/mounts/team/plain", { type: "kv", config: { max_lease_ttl: "2h" } }],
  ["sys/auth/userpass", { type: "userpass" }],
  ["sys/auth/approle", { type: "approle" }],
  ["sys/policies/acl/app", { policy: 'path "secret/data/app" { capabilities = ["read"] }' }],
  ["sys/policies/password/pin", { policy: 'length = 8\nrule "charset" { charset = "0123456789" }' }],
  ["secret/data/app", { data: { password: "first" } }],
  ["secret/data/app", { data: { password: "second" } }],
  ["secret/metadata/app", { custom_metadata: { owner: "ada" } }],
  ["team/plain/app", { password: "plain" }],
  ["cubbyhole/note", { text: "private" }],
  ["auth/userpass/users/ada", { password: "lovelace", token_policies: "app" }],
  ["auth/approle/role/app", { token_policies: "app" }],
  ["auth/token/roles/ci", { allowed_policies: "app", token_period: "1h" }],
];
const READS = [...WRITES.map(([path]) => path), "secret/data/app?version=1", "team/plain?list=true"];

export async function storeData({ send, call, readAll }: Api, cluster: LocalCluster): Promise<StoredData> {
  for (const [path, body] of WRITES) await call(0, path, body);
  await call(0, "sys/rotate", {});
  const { role_id } = (await call(0, "auth/approle/role/app/role-id")).data;
  const { secret_id } = (await call(0, "auth/approle/role/app/secret-id", {})).data;
  const logIn = async (node: number): Promise<readonly string[]> =>
    [
      await call(node, "auth/approle/login", { role_id, secret_id }),
      await call(node, "auth/userpass/login/ada", { password: "lovelace" }),
      await call(node, "auth/token/create/ci", {}),
    ].map(({ auth }) => auth.client_token);
  const oldTokens = await logIn(0);
  let tokens = [...oldTokens];
  const batch = (await call(0, "auth/token/create", { type: "batch", policies: ["app"] })).auth.client_token;
  const wrapped = await cluster.request(0, {
    method: "GET",
    path: "team/plain/app",
    wrapTtl: "1h",
  });
  const before = await readAll(0, READS);

  return {
    async verify(node) {
      partialDeepStrictEqual(await readAll(node, READS), before);
      // The other nodes must accept these too, whichever release they run.
      tokens.push(...(await logIn(node)));
      for (const token of tokens) await call(node, "auth/token/renew-self", {}, token);
      for (const token of [...tokens, batch]) {
        await call(node, "secret/data/app", undefined, token);
        strictEqual((await send(node, "team/plain/app", undefined, token)).status, 403);
      }
      await call(node, "secret/data/writer", { data: { node } });
    },
    async consume(node) {
      const { token } = (JSON.parse(wrapped.text) as Answer).wrap_info;
      deepStrictEqual((await call(node, "sys/wrapping/unwrap", {}, token)).data, { password: "plain" });
      for (const prefix of ["approle", "userpass", "token/create/ci"])
        await call(node, `sys/leases/revoke-prefix/auth/${prefix}`, {});
      for (const revoked of tokens) strictEqual((await send(node, "secret/data/app", undefined, revoked)).status, 403);
      // The snapshot has only these.
      tokens = [...oldTokens];
    },
  };
}
