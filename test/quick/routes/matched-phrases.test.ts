/** Errors and warnings are our own wording, except for the phrases that clients look for. NOTICE lists them. */
import { describe, expect, it } from "vitest";
import { RouteTable } from "./route-table.ts";

describe("a phrase that a client matches", () => {
  it.each([
    ["did not match the current version", "hvac's tests"],
    ["check-and-set parameter did not match the current version", "the Java library valitydev/vault-client"],
    ["check-and-set parameter did not match", "programs on Vault's Go client, which has no type for this error"],
    ["did not match", "the console of release 0.3.0"],
  ])("%j is in the refusal of an outdated write, for %s", async (phrase) => {
    const table = await RouteTable.open("kv2/");
    const { error } = await table.send("update", "kv2/data/sample", { data: {}, options: { cas: 0 } });
    await table.close();
    expect(error).toContain(phrase);
  });

  it("begins the warning about a path of KV version 1, for Ansible's vault_kv1_get", async () => {
    const table = await RouteTable.open("kv2/");
    const result = await table.node.call("read", "kv2/sample");
    await table.close();
    expect(result).toMatchObject({
      warnings: [expect.stringMatching(/^Invalid path for a versioned K\/V secrets engine/)],
    });
  });

  it("is in the refusal of a Kubernetes configuration without an authority, for hvac's tests", async () => {
    const table = await RouteTable.open("auth/kubernetes/");
    const config = { kubernetes_host: "https://127.0.0.1:1", disable_local_ca_jwt: true };
    const { error } = await table.send("update", "auth/kubernetes/config", config);
    await table.close();
    expect(error).toContain("kubernetes_ca_cert must be given");
  });

  it("is in the refusal of an LDAP client certificate without its key, for hvac's tests", async () => {
    const table = await RouteTable.open("auth/ldap/");
    const { error } = await table.send("update", "auth/ldap/config", { client_tls_cert: "a certificate" });
    await table.close();
    expect(error).toContain("both client_tls_cert and client_tls_key must be set");
  });

  it("is in the refusal of an Azure role that binds nothing, for hvac's tests", async () => {
    const table = await RouteTable.open("auth/azure/");
    const { error } = await table.send("update", "auth/azure/role/unbound", { token_policies: "app" });
    await table.close();
    expect(error).toContain("must have at least one bound constraint when creating/updating a role");
  });
});
