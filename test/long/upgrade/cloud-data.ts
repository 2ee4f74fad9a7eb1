/** The engines and auth methods of cloud providers, with their test servers, and two kinds of databases. */
import { deepStrictEqual, ok } from "node:assert";
import { AzureGraph, GithubServer, GoogleIam, OktaServer } from "@strongroom/cloud/testing";
import { present } from "@strongroom/runtime";
import { eventually } from "@strongroom/runtime/testing";
import type { Writer, Writes } from "./writer.ts";

export async function storeCloudData(writer: Writer): Promise<void> {
  const [google, azure, github, okta] = [new GoogleIam(), new AzureGraph(), new GithubServer(), new OktaServer()];
  const servers = [google, azure, github, okta];
  for (const server of servers) await server.listen();
  github.addMember("ada-token", "ada", ["Platform"]);
  // No database runs, so these connections are stored without a login.
  const unverified = { username: "admin", password: "first", verify_connection: false };
  const writes: Writes = [
    ...["gcp", "azure", "database"].map((type) => [`sys/mounts/${type}`, { type }] as const),
    ...["gcp", "azure", "github", "okta"].map((type) => [`sys/auth/${type}`, { type }] as const),
    ["gcp/config", google.fields()],
    [
      "gcp/static-account/web",
      { service_account_email: "web@shop.iam.gserviceaccount.com", secret_type: "service_account_key" },
    ],
    ["azure/config", azure.fields()],
    ["azure/roles/app", { azure_roles: [{ role_name: "Reader", scope: azure.scope }], permanently_delete: true }],
    ["auth/gcp/role/web", { type: "gce", bound_projects: "shop", bound_labels: "team:shop", token_policies: "app" }],
    ["auth/azure/role/web", { bound_service_principal_ids: "*", bound_resource_groups: "shop", token_policies: "app" }],
    ["auth/github/config", github.fields()],
    ["auth/github/map/teams/platform", { value: "app" }],
    ["auth/okta/config", okta.fields()],
    ["auth/okta/groups/sales", { policies: "app" }],
    [
      "database/config/mongodb",
      { ...unverified, plugin_name: "mongodb-database-plugin", connection_url: "mongodb://127.0.0.1:1/admin" },
    ],
    ["database/config/cassandra", { ...unverified, plugin_name: "cassandra-database-plugin", hosts: "127.0.0.1:1" }],
  ];
  await writer.store(writes);
  const objects = (): string[] => [...google.objects(), ...azure.objects()];
  const issue = async () => {
    const objectsBefore = objects();
    const issued = [await writer.call("gcp/static-account/web/key"), await writer.call("azure/creds/app")];
    ok(objects().length > objectsBefore.length);
    return { objectsBefore, leases: issued.map(({ lease_id }) => lease_id) };
  };
  // A restore does not bring back what the clouds have deleted, so each revocation needs leases of its own.
  const rounds = [await issue(), await issue()];
  const logIn = async (): Promise<readonly string[]> =>
    [
      await writer.call("auth/github/login", { token: "ada-token" }),
      await writer.call("auth/okta/login/ada", { password: okta.user.password }),
    ].map(({ auth }) => auth.client_token);
  const tokens = await logIn();

  for (const lease_id of rounds.flatMap(({ leases }) => leases))
    writer.keep({ path: "sys/leases/lookup", body: { lease_id } });
  for (const token of tokens) writer.expect("lasting", { path: "secret/data/app", token });
  writer.liveChecks.push({
    async verify() {
      // A renewal asks the provider again, with the credentials that the token's lease has stored.
      for (const token of tokens) await writer.call("auth/token/renew-self", {}, token);
      for (const token of await logIn()) await writer.call("secret/data/app", undefined, token);
    },
    async consume() {
      const { objectsBefore, leases } = present(rounds.pop(), "data is consumed twice");
      for (const lease_id of leases) await writer.call("sys/leases/revoke", { lease_id });
      await eventually(() => deepStrictEqual(objects(), objectsBefore), { timeoutMs: 30_000 });
    },
    async close() {
      for (const server of servers) await server.close();
    },
  });
}
