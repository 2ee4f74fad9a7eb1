/** Tests of the logins of stores, and of the borders between tenants and controllers. */
import { createPublicKey } from "node:crypto";
import { CONTROLLER_ACCOUNT, ControllerProcess } from "@strongroom/kubernetes/testing";
import { expect, it, onTestFinished } from "vitest";
import {
  APP,
  addForeignStore,
  addStore,
  bank,
  caughtUp,
  extract,
  kubeconfig,
  plane,
  put,
  shop,
  soon,
  synced,
  vault,
} from "./shop.ts";

export function testStores(): void {
  it("logs in with a token, an AppRole or a JWT, also in a namespace of Strongroom", async () => {
    await vault.write("sys/auth/approle", { type: "approle" });
    await vault.write("auth/approle/role/app", { role_id: "app", token_policies: "app" });
    await vault.write("sys/auth/jwt", { type: "jwt" });
    const publicKey = createPublicKey(plane.identity.key).export({ type: "spki", format: "pem" });
    await vault.write("auth/jwt/config", { jwt_validation_pubkeys: [publicKey], jwt_supported_algs: ["ES256"] });
    await vault.write("auth/jwt/role/app", {
      role_type: "jwt",
      user_claim: "sub",
      bound_audiences: "vault",
      token_policies: "app",
    });
    await vault.write("sys/namespaces/team");
    await vault.write("team/sys/mounts/kv", { type: "kv-v2" });
    await vault.write("team/kv/data/app", { data: APP });
    await vault.write("team/sys/policies/acl/app", { policy: 'path "kv/data/app" { capabilities = ["read"] }' });
    const token = (await vault.write("team/auth/token/create", { policies: ["app"] })).auth["client_token"];
    const id = (await vault.write("auth/approle/role/app/secret-id")).data["secret_id"];
    await shop.add("Secret", "login", { stringData: { token: `${token}\n`, id, ca: vault.caCert } });
    const from = (name: string) => ({ name: "login", key: name });
    const providers = {
      token: { auth: { tokenSecretRef: from("token") }, namespace: "team", path: "kv" },
      approle: {
        auth: { appRole: { roleId: "app", secretRef: from("id") } },
        caBundle: undefined,
        caProvider: { type: "Secret", ...from("ca") },
      },
      jwt: { auth: { jwt: { role: "app", kubernetesServiceAccountToken: { serviceAccountRef: { name: "app" } } } } },
    };
    for (const [name, provider] of Object.entries(providers)) {
      await addStore(shop, name, provider);
      expect(await synced(name, { ...extract("app"), secretStoreRef: { name } })).toEqual(APP);
    }
    await vault.write("team/kv/data/app", { data: { n: "2" } });
    await soon(() => shop.data("token")).toEqual({ n: "2" });
  });

  it("reports a lost permission and a revoked token, and catches up after each", async () => {
    const allow = (path: string) =>
      vault.write("sys/policies/acl/narrow", { policy: `path "secret/data/${path}" { capabilities = ["read"] }` });
    const newToken = async () =>
      (await vault.write("auth/token/create", { policies: ["narrow"] })).auth["client_token"];
    await Promise.all([allow("narrow"), put("narrow", { n: "1" })]);
    const token = await newToken();
    await shop.add("Secret", "narrow-token", { stringData: { token } });
    const auth = { tokenSecretRef: { name: "narrow-token", key: "token" } };
    await addStore(shop, "narrow", { auth }, { refreshInterval: "1s" });
    await synced("narrow", { ...extract("narrow"), secretStoreRef: { name: "narrow" } });

    await allow("other");
    await put("narrow", { n: "2" });
    await soon(() => shop.ready("narrow")).toMatch("needs read on secret/data/narrow");
    await allow("narrow");
    await soon(() => shop.data("narrow")).toEqual({ n: "2" });

    await vault.write("auth/token/revoke", { token });
    await soon(() => shop.ready("narrow")).toMatch('the SecretStore "narrow": cannot log in');
    await put("narrow", { n: "3" });
    await shop.patch("Secret", "narrow-token", { stringData: { token: await newToken() } });
    await soon(() => shop.data("narrow")).toEqual({ n: "3" });
    await soon(() => shop.ready("narrow")).toMatch(/^True/);
  });

  const account = (serviceAccountRef?: object, role = "app") => ({ auth: { kubernetes: { role, serviceAccountRef } } });
  it.each([
    ["may refer only to its own", account({ name: "app", namespace: "bank" })],
    ["may refer only to its own", { caProvider: { type: "ConfigMap", name: "a", namespace: "bank" } }],
    ["sends no token of its own", account()],
    ["cannot log in", account({ name: "app" }, "unknown")],
    ["auth.iam is not supported", { auth: { iam: { vaultRole: "app" } } }],
    ["a character that HTTP does not allow", { headers: { "X-Team": "a\r\nb: c" } }],
    ["server must be an http or https URL", { server: "file:///" }],
  ])("is refused: %s", async (message, provider) => {
    const name = `bad-${crypto.randomUUID()}`;
    await addStore(shop, name, provider);
    await soon(() => shop.ready(name, "SecretStore")).toMatch(message);
    await shop.delete("SecretStore", name);
  });

  it("of the cluster serves the namespaces of its conditions, and never logs in as the controller", async () => {
    const conditions = [{ namespaceRegexes: ["^sho"] }, { namespaceSelector: { matchLabels: { trusted: "yes" } } }];
    await addStore(shop, "all", {}, { conditions }, "ClusterSecretStore");
    await addStore(shop, "own", account(CONTROLLER_ACCOUNT), {}, "ClusterSecretStore");
    await put("common", { n: "1" });
    const spec = { ...extract("common"), secretStoreRef: { kind: "ClusterSecretStore", name: "all" } };
    await bank.addExternalSecret("common", spec);
    expect(await synced("common", spec)).toEqual({ n: "1" });
    await soon(() => bank.ready("common")).toMatch('do not admit the namespace "bank"');
    await bank.patch("Namespace", "bank", { metadata: { labels: { trusted: "yes" } } });
    await soon(() => bank.data("common")).toEqual({ n: "1" });
    await bank.patch("Namespace", "bank", { metadata: { labels: { trusted: null } } });
    await soon(() => bank.ready("common")).toMatch("do not admit");
    await put("common", { n: "2" });
    await soon(() => shop.data("common")).toEqual({ n: "2" });
    expect(await bank.data("common")).toEqual({ n: "1" });
    await soon(() => shop.ready("own", "ClusterSecretStore")).toMatch("sends no token of its own account");
  });

  it("of another provider or class stays untouched, and one with a class has its own controller", async () => {
    await addStore(bank, "classed", {}, { controller: "second" });
    await addStore(bank, "elsewhere", { server: "https://127.0.0.1:1" }, { controller: "second" });
    await addForeignStore(bank, "aws");
    for (const name of ["aws", "classed"])
      await bank.addExternalSecret(name, { ...extract("app"), secretStoreRef: { name } });
    await caughtUp();
    expect(await bank.ready("classed")).toBe("");
    const flags = [
      "-name=second",
      "-controller-class=second",
      "-watch-namespace=bank",
      `-allowed-address=${vault.address}`,
    ];
    const second = await ControllerProcess.start(kubeconfig, flags);
    onTestFinished(async () => expect(await second.stop()).toBe(0));
    await soon(() => bank.data("classed")).toEqual(APP);
    await soon(() => bank.ready("elsewhere", "SecretStore")).toMatch("not among the controller's -allowed-address");
    expect([await bank.ready("aws"), await bank.ready("aws", "SecretStore")]).toEqual(["", ""]);
  });
}
