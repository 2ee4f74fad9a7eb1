/** Cluster version 10 and access: what ends with a membership, the owners of secret IDs, logouts and invitations. */
import { strictEqual } from "node:assert";
import type { LocalCluster } from "@strongroom/cli";
import { eventually } from "@strongroom/runtime/testing";
import type { Api } from "./api.ts";
import type { StoredData } from "./stored-data.ts";

const ISSUER = `path "auth/token/create*" { capabilities = ["update", "sudo"] }
path "auth/machines/role/job/secret-id" { capabilities = ["update"] }`;

export async function storeOriginData({ send, call, person }: Api, cluster: LocalCluster): Promise<StoredData> {
  await call(0, "sys/policies/acl/issuer", { policy: ISSUER });
  await call(0, "sys/auth/machines", { type: "approle" });
  await call(0, "auth/machines/role/job", { role_id: "job", token_policies: "app" });
  const [guest, owner, leaver] = [await person("guest"), await person("owner"), await person("leaver")];
  const group = { name: "issuers", policies: ["issuer"], member_entity_ids: [owner.entity_id, leaver.entity_id] };
  const membership = `identity/membership/${String((await call(0, "identity/group", group)).data["id"])}/${guest.entity_id}`;
  await call(0, membership, { ttl: "8h" });

  const create = async (verb: string, { client_token }: typeof guest) =>
    (await call(0, `auth/token/${verb}`, { policies: ["app"] }, client_token)).auth.client_token;
  const [orphan, child] = [await create("create-orphan", guest), await create("create", leaver)];
  await call(0, "auth/token/logout", {}, leaver.client_token);
  const { secret_id } = (await call(0, "auth/machines/role/job/secret-id", {}, owner.client_token)).data;
  const { secret, entity_id: invited } = (await call(0, "identity/invitation/newcomer", {})).data;

  const lookUp = async (node: number, token: string) =>
    (await send(node, "auth/token/lookup-self", undefined, token)).status;
  const logIn = async (node: number) => (await send(node, "auth/machines/login", { role_id: "job", secret_id })).status;

  return {
    async verify(node) {
      for (const token of [orphan, child]) strictEqual(await lookUp(node, token), 200);
      strictEqual(await lookUp(node, leaver.client_token), 403);
      strictEqual(await logIn(node), 200);
      await call(node, "identity/invitation/newcomer/lookup", { secret });
    },
    async consume(node) {
      await cluster.request(node, { method: "DELETE", path: membership });
      await eventually(async () => strictEqual(await lookUp(node, orphan), 403), { timeoutMs: 30_000 });
      await call(node, "sys/offboard/owner", { destroy_secret_ids: true });
      strictEqual(await logIn(node), 400);
      const password = "correct horse";
      await call(node, "identity/invitation/newcomer/accept", { secret, password });
      strictEqual((await call(node, "auth/userpass/login/newcomer", { password })).auth.entity_id, invited);
    },
  };
}
