/** An import keeps the behaviour of login roles that Vault leaves open. */
import { generateKeyPairSync } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import { DevServer } from "../dev-process.ts";

const home = mkdtempSync(join(tmpdir(), "strongroom-open-roles-"));
let vault: DevServer;
let ours: DevServer;

const importAll = (...flags: string[]) =>
  run(["import", "-rate=0", ...flags, vault.address], {
    environment: { VAULT_ADDR: ours.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" },
  });

beforeAll(async () => {
  [vault, ours] = await Promise.all([DevServer.start(home, "OpenBao"), DevServer.start(home)]);
  const key = generateKeyPairSync("ed25519").publicKey.export({ type: "spki", format: "pem" });
  for (const [path, issuer] of Object.entries({ public: "https://gitlab.com", own: "https://ci.shop.test" })) {
    await vault.ask("POST", `sys/auth/${path}`, { type: "jwt" });
    await vault.ask("POST", `auth/${path}/config`, { jwt_validation_pubkeys: key, bound_issuer: issuer });
    await vault.ask("POST", `auth/${path}/role/ci`, { role_type: "jwt", user_claim: "sub", bound_audiences: "vault" });
  }
  await vault.ask("POST", "auth/own/cel/role/any", { cel_program: { expression: "false" } });
  await vault.ask("POST", "sys/auth/kubernetes", { type: "kubernetes" });
  const account = { bound_service_account_names: "web", bound_service_account_namespaces: "shop" };
  await vault.ask("POST", "auth/kubernetes/role/any", account);
  await vault.ask("POST", "auth/kubernetes/role/mesh", { ...account, audience: "mesh" });
  await importAll();
}, SERVICE_START_MS);

afterAll(async () => {
  await Promise.all([vault.close(), ours.close()]);
  rmSync(home, { recursive: true, force: true });
});

const shown = (field: string, paths: readonly string[]) =>
  Promise.all(paths.map(async (path) => (await ours.ask("GET", `auth/${path}`))[field]));

it("lets a role of a public issuer admit any subject, and shows that only there", async () => {
  expect(await shown("allow_any_subject", ["public/role/ci", "own/role/ci"])).toEqual([true, undefined]);
});

it("lets a Kubernetes or CEL role without an audience admit any", async () => {
  expect(
    await shown("allow_any_audience", ["kubernetes/role/any", "own/cel/role/any", "kubernetes/role/mesh"]),
  ).toEqual([true, true, undefined]);
});

it("has nothing to change when it is repeated", async () => {
  const { code, out } = await importAll("-plan");
  const [changes, open] = out.split("Open settings");
  expect([code, changes, open]).toEqual([
    0,
    expect.not.stringContaining("role/"),
    expect.stringContaining("Open: 3 of"),
  ]);
});
