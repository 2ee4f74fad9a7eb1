/** A certificate login beside the PKI mounts that have issued the certificates. */
import { X509Certificate } from "node:crypto";
import { certFactory } from "@strongroom/auth";
import { pkiFactory } from "@strongroom/secrets";
import { authOf, settle, tokenScene } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";
import type { Data } from "./login-mount.ts";

const KEY = { key_type: "ed25519" };

/** A root in `root/`, an intermediate CA in `machines/`, and a cert method in `namespace` that trusts the root. */
async function open(namespace = "") {
  const world = await tokenScene({ role: "leader", backends: [certFactory, pkiFactory], startMs: Date.now() });
  const write = (path: string, body: object = {}) => world.write<Data>(path, body);
  for (const path of ["root", "machines"]) await write(`sys/mounts/${path}`, { type: "pki" });
  const root = await write("root/root/generate/internal", { common_name: "root", ttl: "48h", ...KEY });
  const { csr } = await write("machines/intermediate/generate/internal", { common_name: "machines", ...KEY });
  const middle = await write("root/root/sign-intermediate", { csr, ttl: "24h" });
  await write("machines/intermediate/set-signed", { certificate: middle["certificate"] });
  await write("machines/roles/any", { allow_any_name: true, ttl: "1h", ...KEY });
  if (namespace !== "") await write(`sys/namespaces/${namespace.slice(0, -1)}`);
  await write(`${namespace}sys/auth/cert`, { type: "cert" });
  const trust = ({ certificate }: Data) => write(`${namespace}auth/cert/certs/shop`, { certificate });
  await trust(root);
  const issue = () => write("machines/issue/any", { common_name: "web" });
  const showing = (leaf: Data) => ({
    clientCertificates: () => [leaf, middle].map(({ certificate = "" }) => new X509Certificate(certificate).raw),
  });
  return {
    world,
    write,
    /** Deletes a mount past the trash. */
    erase: async (mount: string) => {
      await write("sys/trash/config", { retention: 0 });
      await world.call("delete", `sys/mounts/${mount}`);
      await settle(world);
    },
    remove: (path: string) => world.call("delete", path),
    trust,
    issue,
    middle,
    root,
    web: await issue(),
    revoke: (mount: string, { serial_number }: Data) => write(`${mount}/revoke`, { serial_number }),
    login: async (leaf: Data) =>
      authOf(await world.other.call("update", `${namespace}auth/cert/login`, { token: null, ...showing(leaf) })),
    renew: (token: string, leaf?: Data) =>
      world.call("update", `${namespace}auth/token/renew-self`, { token, ...(leaf && showing(leaf)) }),
  };
}

describe("a certificate that this cluster has revoked", () => {
  it.each(["", "shop/"])("neither logs in nor renews, while its siblings do, in the namespace '%s'", async (at) => {
    const { issue, login, renew, revoke, web } = await open(at);
    const { token } = await login(web);
    await renew(token, web);
    await revoke("machines", web);
    await expect(login(web)).rejects.toThrow("is revoked");
    await expect(renew(token, web)).rejects.toThrow("is revoked");
    await login(await issue());
  });

  it.each(["machines/issuer/default", "machines/root"])("stays refused after the deletion of %s", async (path) => {
    const { issue, login, remove, revoke, web } = await open();
    const sibling = await issue();
    await revoke("machines", web);
    await remove(path);
    await expect(login(web)).rejects.toThrow("is revoked");
    await login(sibling);
  });

  it("stays refused in the trash, during the purge of its mount and after it", async () => {
    const { issue, login, remove, revoke, web, world } = await open("shop/");
    const sibling = await issue();
    await revoke("machines", web);
    await remove("sys/mounts/machines");
    await expect(login(web)).rejects.toThrow("is revoked");
    await world.write("sys/trash/purge/sys/mounts/machines");
    await expect(login(web)).rejects.toThrow("is revoked");
    await settle(world);
    await settle(world);
    await expect(login(web)).rejects.toThrow("is revoked");
    await login(sibling);
  });

  it("stays refused among many after a final deletion, and is forgotten once it has expired", async () => {
    const { erase, issue, login, remove, revoke, web, world } = await open();
    const revoked = [web];
    while (revoked.length < 140) revoked.push(await issue());
    for (const leaf of revoked) await revoke("machines", leaf);
    await remove("machines/root");
    await erase("machines");
    for (const leaf of revoked) await expect(login(leaf)).rejects.toThrow("is revoked");
    const kept = (await world.store.rows()).length;
    await settle(world, 31 * 86_400);
    expect((await world.store.rows()).length).toBeLessThan(kept - revoked.length);
  });

  it("is refused by a role that trusts only this certificate", async () => {
    const { login, revoke, trust, web } = await open();
    await trust(web);
    await login(web);
    await revoke("machines", web);
    await expect(login(web)).rejects.toThrow("is revoked");
  });

  it.each(["web", "middle"] as const)("ends the renewals that need no certificate: %s", async (name) => {
    const scene = await open();
    await scene.write("auth/cert/config", { disable_binding: true });
    const { token } = await scene.login(scene.web);
    await scene.renew(token);
    await scene.revoke(name === "web" ? "machines" : "root", scene[name]);
    await expect(scene.renew(token)).rejects.toThrow("is revoked");
  });
});

describe("an intermediate CA that this cluster has revoked", () => {
  it.each(["root", "middle"] as const)("admits nobody, if the role trusts the %s", async (trusted) => {
    const scene = await open();
    await scene.trust(scene[trusted]);
    await scene.revoke("root", scene.middle);
    await expect(scene.login(scene.web)).rejects.toThrow("is revoked");
    await scene.erase("root");
    await expect(scene.login(scene.web)).rejects.toThrow("is revoked");
  });

  it("counts if its own mount has revoked it, but not if one without its key has", async () => {
    const { erase, login, middle, remove, web, write } = await open();
    await write("sys/mounts/copy", { type: "pki" });
    const { mapping = {} } = await write("copy/issuers/import/cert", { pem_bundle: middle["certificate"] });
    await write(`copy/issuer/${Object.keys(mapping)[0]}/revoke`);
    await login(web);
    await remove("copy/root");
    await login(web);
    await erase("copy");
    await login(web);
    await write("machines/issuer/default/revoke");
    await expect(login(web)).rejects.toThrow("is revoked");
    await remove("machines/root");
    await expect(login(web)).rejects.toThrow("is revoked");
    await erase("machines");
    await expect(login(web)).rejects.toThrow("is revoked");
  });
});
