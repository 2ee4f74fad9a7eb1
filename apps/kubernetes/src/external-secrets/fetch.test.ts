import { X509Certificate } from "node:crypto";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { MemoryNode } from "../testing/memory-node.ts";
import { ModelController } from "../testing/model-controller.ts";
import type { Tenant } from "../testing/tenant.ts";

const AUTH = { tokenSecretRef: { name: "token", key: "token" } };
let node: MemoryNode;
let model: ModelController<MemoryNode>;
let shop: Tenant;
let serial = 0;

beforeAll(async () => {
  node = await MemoryNode.start();
  model = new ModelController(node);
  shop = await node.tenant(model.api, "shop");
  for (const [path, type] of Object.entries({ plain: "kv", pki: "pki" }))
    await node.ask("POST", `sys/mounts/${path}`, { type });
  await node.ask("POST", "pki/root/generate/internal", { common_name: "CA", key_type: "ec" });
  await node.ask("POST", "pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "1h" });
  await node.ask("POST", "plain/team/a", { v: "plain" });
  await node.ask("POST", "plain/static", { last_vault_rotation: "then", ttl: 5 });
  await node.put("team/a", { v: "old" });
  for (const name of ["team/a", "team/b", "team/deep/c", "team/gone", "hidden/a"]) await node.put(name, { v: name });
  await node.ask("DELETE", "secret/data/team/gone");
  await node.ask("POST", "secret/metadata/team/a", { custom_metadata: { tier: "web", zone: "1" } });
  await node.ask("POST", "secret/metadata/team/b", { custom_metadata: { tier: "web" } });
  await node.allow({ "secret/data/hidden/*": ["deny"], "secret/metadata/hidden/*": ["deny"] });
  const stores = { plain: { path: "plain", version: "v1" }, wrong: { path: "plain" }, bare: {} };
  for (const [name, more] of Object.entries(stores)) {
    await shop.add("SecretStore", name, {
      spec: { provider: { vault: { server: node.address, auth: AUTH, ...more } } },
    });
  }
  await shop.add("SecretStore", "bao", {
    spec: { provider: { openBao: { server: node.address, path: "secret", auth: AUTH } } },
  });
  await model.start({ openBaoProvider: true });
});

afterAll(async () => {
  await model.stop();
  await node.close();
});

/** Returns the data of a new ExternalSecret with one entry, or its condition if it has no Secret. */
async function fetched(entry: object, store = "main") {
  const name = `case-${serial++}`;
  await shop.addExternalSecret(name, { secretStoreRef: { name: store }, dataFrom: [entry] });
  await node.pass(1);
  return (await shop.data(name)) ?? shop.ready(name);
}

async function generated(spec: object) {
  const name = `generator-${serial}`;
  await shop.add("VaultDynamicSecret", name, { spec: { provider: { server: node.address, auth: AUTH }, ...spec } });
  return fetched({ sourceRef: { generatorRef: { kind: "VaultDynamicSecret", name } } });
}

describe("extract", () => {
  it.each([
    ["main", { key: "team/a" }, { v: "team/a" }],
    ["main", { key: "team/a", version: "1" }, { v: "old" }],
    ["bare", { key: "secret/team/b" }, { v: "team/b" }],
    ["plain", { key: "team/a", version: "ignored" }, { v: "plain" }],
    ["plain", { key: "static" }, { last_vault_rotation: "then" }],
    [
      "main",
      { key: "team/b", metadataPolicy: "Fetch" },
      { tier: "web", current_version: "1", delete_version_after: "0s", created_time: expect.stringMatching(/^2030-/) },
    ],
  ])("through the store %s reads %j", async (store, extract, data) => {
    expect(await fetched({ extract }, store)).toEqual(data);
  });

  it.each([
    ["main", { key: "team/a", version: "1x" }, "version must be a number"],
    ["main", { key: "hidden/a" }, "the login needs read on secret/data/hidden/a"],
    ["main", { key: "hidden/a", metadataPolicy: "Fetch" }, "the login needs read on secret/metadata/hidden/a"],
    ["main", { key: "team/gone" }, "does not exist"],
    ["main", { key: "none", metadataPolicy: "Fetch" }, "does not exist"],
    ["plain", { key: "team/a", metadataPolicy: "Fetch" }, "Fetch needs KV v2"],
  ])("through the store %s refuses %j", async (store, extract, message) => {
    expect(await fetched({ extract }, store)).toMatch(message);
  });

  it("does not take a secret of KV version 1 for one of version 2", async () => {
    await node.ask("POST", "plain/data/a", { data: { v: "1" } });
    expect(await fetched({ extract: { key: "a" } }, "wrong")).toMatch(/^False .*version/);
  });
});

describe("find", () => {
  it.each([
    ["main", { path: "team" }, ["team/a", "team/b", "team/deep/c"]],
    ["main", { path: "team/", name: { regexp: "[bc]$" } }, ["team/b", "team/deep/c"]],
    ["main", { path: "team", tags: { tier: "web" } }, ["team/a", "team/b"]],
    ["main", { path: "team", tags: { tier: "web", zone: "1" } }, ["team/a"]],
    ["bao", { path: "team" }, ["team/a", "team/b"]],
  ])("through the store %s gives each secret of %j as JSON", async (store, find, names) => {
    const entries = names.map((name) => [name.replaceAll("/", "_"), JSON.stringify({ v: name })]);
    expect(await fetched({ find }, store)).toEqual(Object.fromEntries(entries));
  });

  it("searches a whole mount of KV version 1", async () => {
    expect(await fetched({ find: { name: { regexp: "^team" } } }, "plain")).toEqual({ team_a: '{"v":"plain"}' });
  });

  it.each([
    ["main", { path: "team", name: { regexp: "none" } }, /^True .*there are no values/],
    ["main", { path: "none" }, /^False .*the folder "none" has no secret/],
    ["main", { path: "team", name: { regexp: "gone" } }, /^False .*the folder "team" has no secret/],
    ["main", { path: "hidden" }, "the login needs list on secret/metadata/hidden/"],
    ["bare", { path: "team" }, "find needs a store with a path"],
    ["plain", { tags: { a: "b" } }, "find.tags needs KV v2"],
  ])("through the store %s says why %j gives no Secret", async (store, find, message) => {
    expect(await fetched({ find }, store)).toMatch(message);
  });
});

describe("a generator", () => {
  it.each([
    [{ path: "plain/team/a" }, { v: "plain" }],
    [{ path: "plain/team", method: "list" }, { keys: '["a"]' }],
    [{ path: "plain/none", method: "LIST", allowEmptyResponse: true }, expect.stringMatching(/^True .*no values/)],
    [
      { path: "secret/data/team/a", getParameters: { version: ["1"] } },
      expect.objectContaining({ data: '{"v":"old"}' }),
    ],
    [
      { path: "plain/team/a", resultType: "Raw" },
      expect.objectContaining({ data: '{"v":"plain"}', renewable: "false" }),
    ],
    [
      { path: "auth/token/create", method: "POST", parameters: { display_name: "a" }, resultType: "Auth" },
      expect.objectContaining({ policies: '["app","default"]' }),
    ],
  ])("delivers the response to %j", async (spec, data) => {
    expect(await generated(spec)).toEqual(data);
  });

  it("issues a certificate with its parameters", async () => {
    const data = await generated({ path: "pki/issue/web", method: "PUT", parameters: { common_name: "a.test" } });
    expect(new X509Certificate((data as Record<string, string>)["certificate"] ?? "").subject).toBe("CN=a.test");
  });

  it.each([
    [{ path: "plain/none" }, "plain/none gave an empty response"],
    [{ path: "plain/team/a", method: "DELETE" }, "method DELETE is not supported"],
    [{ path: "secret/data/hidden/a" }, "the login needs read on"],
    [{ path: "secret/metadata/hidden/a", method: "LIST" }, "the login needs list on"],
    [{ path: "secret/data/hidden/a", method: "POST" }, "the login needs update on"],
  ])("refuses %j", async (spec, message) => {
    expect(await generated(spec)).toMatch(message);
  });
});
