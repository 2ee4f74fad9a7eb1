/** The rows that every release has: mounts, policies, KV, tokens, wrapped responses and two auth methods. */
import type { Reply, Writer, Writes } from "./writer.ts";

const WRITES: Writes = [
  ["sys/mounts/team/plain", { type: "kv", config: { max_lease_ttl: "2h" } }],
  ["sys/auth/userpass", { type: "userpass" }],
  ["sys/auth/approle", { type: "approle" }],
  ["sys/policies/acl/app", { policy: 'path "secret/data/app" { capabilities = ["read"] }' }],
  ["sys/policies/password/pin", { policy: 'length = 8\nrule "charset" { charset = "0123456789" }' }],
  ["secret/data/app", { data: { password: "first" } }],
  ["secret/data/app", { data: { password: "second", nested: { list: [1, true, null, "größe"] } } }],
  ["secret/metadata/app", { custom_metadata: { owner: "ada" } }],
  ["secret/metadata/brief", { delete_version_after: "8h" }],
  ["secret/data/brief", { data: { password: "brief" } }],
  ["team/plain/app", { password: "plain" }],
  ["cubbyhole/note", { text: "private" }],
  ["auth/userpass/users/ada", { password: "lovelace", token_policies: "app" }],
  ["auth/approle/role/app", { token_policies: "app", secret_id_ttl: "8h" }],
  ["auth/token/roles/ci", { allowed_policies: "app", token_period: "1h" }],
];
const DENIED = { status: 403 };

export async function storeBasicData(writer: Writer): Promise<void> {
  await writer.store(WRITES);
  writer.keep("secret/data/app?version=1", "team/plain?list=true");
  await writer.call("sys/rotate", {});
  await storeVersions(writer);
  await storeLogins(writer);
  await storeTokens(writer);

  const wrapped = await writer.cluster.api().call({ method: "GET", path: "team/plain/app", wrapTtl: "1h" });
  const unwrap = { path: "sys/wrapping/unwrap", body: { token: (JSON.parse(wrapped.text) as Reply).wrap_info.token } };
  writer.expect("once", { ...unwrap, returns: { data: { password: "plain" } } }, { ...unwrap, status: 400 });

  writer.expect("lasting", { path: "secret/data/writer", body: { data: { any: "value" } } });
  writer.expect(
    "once",
    { path: "sys/mounts/later", body: { type: "kv" } },
    { path: "later/app", body: { password: "later" } },
    { path: "sys/mounts/team/plain/tune", body: { max_lease_ttl: "3h" } },
    { path: "sys/rotate", body: {} },
  );
  writer.expect(
    "nextDay",
    { path: "later/app", returns: { data: { password: "later" } } },
    { path: "team/plain/app", returns: { data: { password: "plain" } } },
    { path: "sys/mounts/team/plain/tune", returns: { data: { max_lease_ttl: 10_800 } } },
    { path: "secret/data/brief", status: 404 },
  );
}

/** Version 1 is destroyed, 2 is deleted, and 3 is current. */
async function storeVersions(writer: Writer): Promise<void> {
  const path = "secret/data/old/history";
  for (const step of [1, 2, 3]) await writer.call(path, { data: { step } });
  await writer.call("secret/destroy/old/history", { versions: [1] });
  await writer.call("secret/delete/old/history", { versions: [2] });
  writer.keep(path, "secret/metadata/old/history", "secret/metadata/old?list=true");
  writer.expect("lasting", { path: `${path}?version=1`, status: 404 }, { path: `${path}?version=2`, status: 404 });
  writer.expect(
    "once",
    { path: "secret/undelete/old/history", body: { versions: [1, 2] } },
    { path: `${path}?version=1`, status: 404 },
    { path: `${path}?version=2`, returns: { data: { data: { step: 2 } } } },
    { path, body: { options: { cas: 2 }, data: { step: 4 } }, status: 400 },
    { path, body: { options: { cas: 3 }, data: { step: 4 } }, returns: { data: { version: 4 } } },
  );
}

async function storeLogins(writer: Writer): Promise<void> {
  const { role_id } = (await writer.call("auth/approle/role/app/role-id")).data;
  const { secret_id } = (await writer.call("auth/approle/role/app/secret-id", {})).data;
  const approle = { path: "auth/approle/login", body: { role_id, secret_id } };
  const userpass = { path: "auth/userpass/login/ada", body: { password: "lovelace" } };
  for (const login of [approle, userpass, { path: "auth/token/create/ci", body: {} }]) {
    const token = (await writer.call(login.path, login.body)).auth.client_token;
    writer.expect(
      "lasting",
      { ...login, returns: { auth: { policies: ["app", "default"] } } },
      { path: "auth/token/renew-self", body: {}, token },
      { path: "secret/data/app", token },
      { path: "team/plain/app", token, ...DENIED },
    );
    writer.expect(
      "once",
      { path: `sys/leases/revoke-prefix/${login.path}`, body: {} },
      { path: "secret/data/app", token, ...DENIED },
    );
  }
  writer.expect("nextDay", { ...approle, status: 400 });
}

async function storeTokens(writer: Writer): Promise<void> {
  await writer.call("sys/policies/acl/parent", { policy: 'path "auth/token/create" { capabilities = ["update"] }' });
  const create = async (body: object, parent?: string) =>
    (await writer.call("auth/token/create", { policies: ["app"], ...body }, parent)).auth;
  const parent = await create({ policies: ["app", "parent"], meta: { team: "shop" } });
  const [child, batch] = [await create({}, parent.client_token), await create({ type: "batch" })];
  const [brief, single, revoked] = [await create({ ttl: "8h" }), await create({ num_uses: 1 }), await create({})];
  await writer.call("auth/token/revoke", { token: revoked.client_token });
  const read = ({ client_token: token }: Reply["auth"]) => ({ path: "secret/data/app", token });

  for (const { client_token: token } of [parent, child, batch]) writer.keep({ path: "auth/token/lookup-self", token });
  writer.expect("lasting", read(child), read(batch), read(brief), { ...read(revoked), ...DENIED });
  writer.expect(
    "once",
    read(single),
    { ...read(single), ...DENIED },
    { path: "auth/token/revoke-accessor", body: { accessor: parent.accessor } },
    { ...read(child), ...DENIED },
  );
  writer.expect("nextDay", read(batch), { ...read(brief), ...DENIED });
}
