/** What a store's login follows while the controller runs: its Secrets, and the permissions of its token. */
import { nodeEntropy } from "@strongroom/runtime/node";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { createIdentity } from "../cluster/identity.ts";
import { MemoryNode } from "../testing/memory-node.ts";
import { ModelController } from "../testing/model-controller.ts";

const CA = createIdentity({ title: "CA", validity: { notBeforeMs: 0, notAfterMs: 1e13 } }, nodeEntropy);
let node: MemoryNode;

beforeAll(async () => {
  node = await MemoryNode.start();
});
afterAll(() => node.close());

async function start(vault: object = {}) {
  const model = new ModelController(node);
  const shop = await node.tenant(model.api, "shop");
  await shop.add("Secret", "tls", { data: { "tls.crt": btoa(CA.cert), "tls.key": btoa(CA.key) } });
  await shop.add("Secret", "wrong", { data: { token: btoa("hvs.wrong") } });
  await shop.patch("SecretStore", "main", { spec: { refreshInterval: 5, provider: { vault } } });
  await model.start();
  onTestFinished(() => model.stop());
  return shop;
}

describe("a store", () => {
  it("takes a new token from its Secret, and reads what it has missed when its permissions return", async () => {
    await node.put("app", { v: "1" });
    const shop = await start();
    await shop.addExternalSecret("web", { dataFrom: [{ extract: { key: "app" } }] });
    await node.pass(1);
    await node.allow({ "secret/data/app": ["deny"] });
    await node.put("app", { v: "2" });
    await node.pass(6);
    expect([await shop.data("web"), await shop.ready("web")]).toEqual([
      { v: "1" },
      expect.stringMatching(/^False .*permission denied/),
    ]);
    await node.allow();
    await node.pass(6);
    expect(await shop.data("web")).toEqual({ v: "2" });

    const sent = vi.spyOn(node.parts.http(), "send");
    onTestFinished(() => sent.mockRestore());
    const token = String((await node.ask("POST", "auth/token/create", { policies: ["app"] }))?.["client_token"]);
    await shop.patch("Secret", "token", { data: { token: btoa(token) } });
    await node.pass(6);
    expect(sent.mock.lastCall?.[0].headers).toMatchObject({ "x-vault-token": token });
  });

  it("presents its client certificate, and trusts both of its CAs", async () => {
    const sent = vi
      .spyOn(node.parts.http(), "send")
      .mockResolvedValue({ status: 403, headers: {}, body: Buffer.from("{}") });
    onTestFinished(() => sent.mockRestore());
    await start({
      server: node.address.replace("http", "https"),
      caBundle: btoa(`bundle\n${CA.cert}`),
      caProvider: { type: "Secret", name: "tls", key: "tls.crt" },
      tls: { certSecretRef: { name: "tls" }, keySecretRef: { name: "tls" } },
    });
    expect(sent.mock.lastCall?.[0].tls).toMatchObject({ ca: `bundle\n${CA.cert}\n${CA.cert}`, ...CA });
  });

  it.each([
    [{ caBundle: btoa("text") }, "has no certificate in PEM"],
    [{ tls: { certSecretRef: { name: "tls" } } }, "tls needs certSecretRef and keySecretRef"],
    [{ headers: { "a b": "c" } }, 'headers: "a b"'],
    [{ headers: { a: "b\nc" } }, 'headers: "a"'],
    [{ server: "strongroom" }, "server must be an http or https URL"],
    [{ auth: { tokenSecretRef: { name: "none" } } }, '"none" in the namespace "shop" does not exist'],
    [
      { auth: { tokenSecretRef: { name: "wrong" } } },
      /^False InvalidProviderConfig: cannot log in: .*permission denied/,
    ],
    [{ auth: { tokenSecretRef: { key: "none" } } }, 'no key "none"'],
  ])("is not ready with %j", async (vault, message) => {
    const shop = await start(vault);
    expect(await shop.ready("main", "SecretStore")).toMatch(message);
  });
});
