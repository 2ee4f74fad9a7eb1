/** What ends or limits a token besides its own row: ended logins, destroyed secret IDs, and the rights of its creator. */
import type { Writer } from "./writer.ts";

const DENIED = { status: 403 };
const CREATOR = `path "auth/token/create" { capabilities = ["update"] }
path "secret/data/consumed" { capabilities = ["deny"] }`;

const lookUp = (token: string) => ({ path: "auth/token/lookup-self", token });
const renew = (token: string) => ({ path: "auth/token/renew-self", body: {}, token });

export async function storeTokenData(writer: Writer): Promise<void> {
  await storeNewPassword(writer);
  await storeRoleLogins(writer);
  await storeChild(writer);
}

async function storeNewPassword(writer: Writer): Promise<void> {
  const user = "auth/userpass/users/noa";
  const logInWith = async (password: string) => {
    await writer.call(user, { password });
    return (await writer.call("auth/userpass/login/noa", { password })).auth.client_token;
  };
  const [ended, current] = [await logInWith("first"), await logInWith("second")];
  writer.expect("lasting", { ...lookUp(ended), ...DENIED }, lookUp(current));
  writer.expect("once", { path: user, method: "DELETE" }, { ...lookUp(current), ...DENIED });
}

async function storeRoleLogins(writer: Writer): Promise<void> {
  const role = "auth/robots/role/renewed";
  await writer.call("sys/auth/robots", { type: "approle" });
  await writer.call(role, { role_id: "renewed", token_policies: ["app", "staff"], alias_metadata: { team: "shop" } });
  const logIn = async () => {
    const { secret_id } = (await writer.call(`${role}/secret-id`, {})).data;
    const body = { role_id: "renewed", secret_id };
    return { body, ...(await writer.call("auth/robots/login", body)).auth };
  };
  const [destroyed, kept] = [await logIn(), await logIn()];
  await writer.call(`${role}/secret-id/destroy`, { secret_id: destroyed.body.secret_id });

  const entity = `identity/entity/id/${kept.entity_id}`;
  const notRenewed = ({ client_token }: typeof kept) => ({ ...renew(client_token), status: 400 });
  writer.expect("lasting", lookUp(destroyed.client_token), notRenewed(destroyed), renew(kept.client_token), {
    path: entity,
    returns: { data: { aliases: [{ custom_metadata: { team: "shop" } }] } },
  });
  writer.expect(
    "once",
    { path: role, body: { token_policies: ["app"], alias_metadata: { site: "north" } } },
    notRenewed(kept),
    // A login removes only the keys that the alias has from its role.
    { path: "auth/robots/login", body: kept.body },
    { path: entity, mentions: '"custom_metadata":{"site":"north"}' },
  );
}

/** The child gets nothing from its entity, and keeps a deny of its creator. */
async function storeChild(writer: Writer): Promise<void> {
  await writer.call("sys/policies/acl/denied-creator", { policy: CREATOR });
  await writer.call("sys/policies/acl/consumer", { policy: 'path "secret/data/cons*" { capabilities = ["read"] }' });
  await writer.call("secret/data/constants", { data: { port: "5432" } });
  await writer.call("auth/userpass/users/kim", { password: "first", token_policies: ["denied-creator", "consumer"] });
  const creator = (await writer.call("auth/userpass/login/kim", { password: "first" })).auth;
  await writer.call(`identity/entity/id/${creator.entity_id}`, { policies: ["app"] });
  const token = (await writer.call("auth/token/create", { policies: ["consumer"] }, creator.client_token)).auth
    .client_token;
  writer.expect(
    "lasting",
    { path: "secret/data/app", token: creator.client_token },
    { path: "secret/data/app", token, ...DENIED },
    { path: "secret/data/constants", token },
    { path: "secret/data/consumed", token, ...DENIED },
  );
}
