/** What ends with a membership, the owners of secret IDs, logouts and invitations. */
import type { Reply, Writer } from "./writer.ts";

const ISSUER = `path "auth/token/create*" { capabilities = ["update", "sudo"] }
path "auth/machines/role/job/secret-id" { capabilities = ["update"] }`;

const lookUp = (token: string) => ({ path: "auth/token/lookup-self", token });

export async function storeOriginData(writer: Writer): Promise<void> {
  await writer.call("sys/policies/acl/issuer", { policy: ISSUER });
  await writer.call("sys/auth/machines", { type: "approle" });
  await writer.call("auth/machines/role/job", { role_id: "job", token_policies: "app" });
  const [guest, owner, leaver] = [
    await writer.person("guest"),
    await writer.person("owner"),
    await writer.person("leaver"),
  ];
  const group = { name: "issuers", policies: ["issuer"], member_entity_ids: [owner.entity_id, leaver.entity_id] };
  const membership = `identity/membership/${String((await writer.call("identity/group", group)).data["id"])}/${guest.entity_id}`;
  await writer.call(membership, { ttl: "8h" });

  const create = async (verb: string, { client_token }: Reply["auth"]) =>
    (await writer.call(`auth/token/${verb}`, { policies: ["app"] }, client_token)).auth.client_token;
  const [orphan, child] = [await create("create-orphan", guest), await create("create", leaver)];
  await writer.call("auth/token/logout", {}, leaver.client_token);
  const { secret_id } = (await writer.call("auth/machines/role/job/secret-id", {}, owner.client_token)).data;
  const { secret, entity_id } = (await writer.call("identity/invitation/newcomer", {})).data;

  const login = { path: "auth/machines/login", body: { role_id: "job", secret_id } };
  const password = "correct horse";
  writer.expect("lasting", lookUp(orphan), lookUp(child), { ...lookUp(leaver.client_token), status: 403 }, login, {
    path: "identity/invitation/newcomer/lookup",
    body: { secret },
  });
  writer.expect(
    "once",
    { path: membership, method: "DELETE" },
    { ...lookUp(orphan), status: 403, waits: true },
    { path: "sys/offboard/owner", body: { destroy_secret_ids: true } },
    { ...login, status: 400 },
    { path: "identity/invitation/newcomer/accept", body: { secret, password } },
    { path: "auth/userpass/login/newcomer", body: { password }, returns: { auth: { entity_id } } },
  );
}
