/** Tests of what flags turn on: Password generators, the openBao provider, and a CA for stores that name none. */
import { issue } from "@strongroom/network/testing";
import { beforeAll, expect, it } from "vitest";
import {
  APP,
  addStore,
  cluster,
  controller,
  extract,
  key,
  put,
  shop,
  soon,
  startController,
  synced,
  vault,
} from "./shop.ts";

async function restart(): Promise<void> {
  await controller.stop();
  await startController(
    "-password-generator",
    "-openbao-provider",
    `-store-ca=${vault.address}=${cluster.caCertificateFile}`,
    `-allowed-address=${vault.address}`,
  );
}

const generated = (name: string) => ({ sourceRef: { generatorRef: { kind: "Password", name } } });

export function testOptions(): void {
  beforeAll(() => Promise.all([restart(), put("fixed", APP)]));

  it("makes a password once, keeps it through restarts and other changes, and replaces it on request", async () => {
    await shop.add("Password", "long", { spec: { length: 40, digits: 5, symbols: 0 } });
    await put("beside", { host: "a" });
    const spec = {
      refreshInterval: "8760h",
      dataFrom: [generated("long"), { extract: { key: "beside" } }],
      target: { template: { data: { url: "{{ .password }}@{{ .host }}" } } },
    };
    const [password = ""] = (await synced("made", spec))["url"]?.split("@") ?? [];
    expect([password.length, password.replace(/\D/g, "").length]).toEqual([40, 5]);
    const alone = await synced("made-alone", { secretStoreRef: undefined, dataFrom: [generated("long")] });
    expect(alone).toEqual({ password: expect.not.stringContaining(password) });

    await restart();
    await put("beside", { host: "b" });
    await soon(() => shop.data("made")).toEqual({ url: `${password}@b` });
    expect(await shop.data("made-alone")).toEqual(alone);
    await shop.patch("ExternalSecret", "made", { metadata: { annotations: { "force-sync": "1" } } });
    await soon(() => shop.data("made")).not.toEqual({ url: `${password}@b` });
    expect(controller.log).not.toContain(password);
  });

  it("replaces a certificate that was revoked", async () => {
    await vault.write("sys/mounts/revoking", { type: "pki" });
    await vault.write("revoking/root/generate/internal", { common_name: "root", key_type: "ec", ttl: "48h" });
    await vault.write("revoking/roles/web", { allow_any_name: true, key_type: "ec", ttl: "1h" });
    const request = { path: "revoking/issue/web", method: "POST", parameters: { common_name: "web.test" } };
    await shop.add("VaultDynamicSecret", "revoking", { spec: { provider: shop.provider, ...request } });
    const dataFrom = [{ sourceRef: { generatorRef: { kind: "VaultDynamicSecret", name: "revoking" } } }];
    const { serial_number: serial } = await synced("revoked", { dataFrom, refreshPolicy: "CreatedOnce" });
    await vault.write("revoking/revoke", { serial_number: serial });
    // A running controller would notice within a minute.
    await restart();
    await soon(async () => (await shop.data("revoked"))?.["serial_number"] ?? serial).not.toBe(serial);
  });

  it("names the rule that no password can satisfy", async () => {
    await shop.add("Password", "impossible", { spec: { length: 64 } });
    await shop.addExternalSecret("impossible", { dataFrom: [generated("impossible")] });
    await soon(() => shop.ready("impossible")).toMatch("16 digits, but only 10 differ: set spec.allowRepeat");
  });

  it("serves an openBao store that names no CA, with the keys of that provider", async () => {
    await Promise.all([put("secret/fixed", { n: "below" }), put("flat/a", { n: "1" }), put("flat/deep/b", { n: "2" })]);
    const auth = { kubernetes: { path: "kubernetes", role: "app", serviceAccountRef: { name: "app" } } };
    await shop.add("SecretStore", "bao", {
      spec: { provider: { openBao: { server: vault.address, path: "secret", auth } } },
    });
    const spec = {
      secretStoreRef: { name: "bao" },
      data: [key("n", { key: "secret/fixed", property: "n" })],
      dataFrom: [{ find: { path: "flat", name: { regexp: "." } } }],
    };
    expect(await synced("bao", spec)).toEqual({ n: "below", flat_a: '{"n":"1"}' });
  });

  it("trusts the operator's CA for a server beside a store's outdated one", async () => {
    await addStore(shop, "outdated", { caBundle: btoa(issue("old-ca").cert) });
    expect(await synced("outdated", { ...extract("fixed"), secretStoreRef: { name: "outdated" } })).toEqual(APP);
  });

  it("logs in with a password or a client certificate", async () => {
    await vault.write("sys/auth/userpass", { type: "userpass" });
    await vault.write("auth/userpass/users/ann", { password: "pass word", token_policies: "app" });
    await vault.write("sys/mounts/clients", { type: "pki" });
    const root = await vault.write("clients/root/generate/internal", { common_name: "CA", key_type: "ec", ttl: "2h" });
    await vault.write("clients/roles/any", { allow_any_name: true, key_type: "ec", ttl: "1h" });
    const { data } = await vault.write("clients/issue/any", { common_name: "shop" });
    await vault.write("sys/auth/cert", { type: "cert" });
    await vault.write("auth/cert/certs/shop", { certificate: root.data["certificate"], token_policies: "app" });
    const stringData = { password: "pass word", "tls.crt": data["certificate"], "tls.key": data["private_key"] };
    await shop.add("Secret", "identity", { stringData });
    const secretRef = { name: "identity", key: "password" };
    const logins = {
      userpass: { userPass: { username: "ann", secretRef } },
      cert: { cert: { clientCert: { name: "identity" }, secretRef: { name: "identity" } } },
    };
    for (const [name, auth] of Object.entries(logins)) {
      await addStore(shop, name, { auth });
      expect(await synced(name, { ...extract("fixed"), secretStoreRef: { name } })).toEqual(APP);
    }
  });

  it("syncs Orphan with Delete, and keeps that Secret when its source is deleted", async () => {
    await put("passing", { n: "1" });
    const target = { creationPolicy: "Orphan", deletionPolicy: "Delete" };
    expect(await synced("passing", { ...extract("passing"), target })).toEqual({ n: "1" });
    await vault.write("secret/metadata/passing", {}, "DELETE");
    await soon(() => shop.ready("passing")).toMatch(/^False.*the Secret is kept/);
    expect(await shop.data("passing")).toEqual({ n: "1" });
  });
}
