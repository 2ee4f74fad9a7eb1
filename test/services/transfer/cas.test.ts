/** An import keeps the behaviour of connections whose CA Vault does not use in full. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { issue, SERVICE_START_MS } from "@strongroom/network/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import { VAULTS } from "../../support/peers.ts";
import { DevServer } from "../dev-process.ts";

const home = mkdtempSync(join(tmpdir(), "strongroom-cas-"));
const { cert } = issue("authority");
let vault: DevServer;
let ours: DevServer;

beforeAll(async () => {
  [vault, ours] = await Promise.all([DevServer.start(home, VAULTS[0]), DevServer.start(home)]);
  for (const [path, url] of Object.entries({ plain: "ldap://127.0.0.1:1", secure: "ldaps://127.0.0.1:1" })) {
    await vault.ask("POST", `sys/auth/${path}`, { type: "ldap" });
    await vault.ask("POST", `auth/${path}/config`, { url, certificate: cert });
  }
  await vault.ask("POST", "sys/mounts/database", { type: "database" });
  await vault.ask("POST", "database/config/main", {
    plugin_name: "postgresql-database-plugin",
    connection_url: "postgresql://{{username}}:{{password}}@127.0.0.1:1/none",
    username: "admin",
    password: "old",
    tls_ca: cert,
    verify_connection: false,
  });
  const environment = { VAULT_ADDR: ours.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" };
  await run(["import", "-rate=0", vault.address], { environment });
}, SERVICE_START_MS);

afterAll(async () => {
  await Promise.all([vault.close(), ours.close()]);
  rmSync(home, { recursive: true, force: true });
});

it("leaves a directory without TLS as it was, and shows that only there", async () => {
  expect(await ours.ask("GET", "auth/plain/config")).toMatchObject({ starttls: false, allow_unused_ca: true });
  const secure = await ours.ask("GET", "auth/secure/config");
  expect([secure["url"], secure["allow_unused_ca"]]).toEqual(["ldaps://127.0.0.1:1", undefined]);
});

it("lets PostgreSQL's certificate have any name, as it could there", async () => {
  expect(await ours.ask("GET", "database/config/main")).toMatchObject({
    connection_details: { tls_skip_name_verify: true },
  });
});
