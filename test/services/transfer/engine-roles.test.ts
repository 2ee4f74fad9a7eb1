/** An import keeps the behaviour of roles whose defaults allow more in Vault. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { VAULTS } from "../../support/peers.ts";
import { DevServer } from "../dev-process.ts";

const SSH_ROLE = { key_type: "ca", allow_user_certificates: true };

describe.each([VAULTS[0], "OpenBao"] as const)("an import from %s", (peer) => {
  const home = mkdtempSync(join(tmpdir(), "strongroom-roles-"));
  let vault: DevServer;
  let ours: DevServer;
  const importAll = () =>
    run(["import", "-rate=0", vault.address], {
      environment: { VAULT_ADDR: ours.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" },
    });

  beforeAll(async () => {
    [vault, ours] = await Promise.all([DevServer.start(home, peer), DevServer.start(home)]);
    for (const type of ["pki", "ssh", "kubernetes"]) await vault.ask("POST", `sys/mounts/${type}`, { type });
    await vault.ask("POST", "pki/roles/shop", { allowed_domains: "shop.test" });
    await vault.ask("POST", "ssh/roles/monthly", SSH_ROLE);
    await vault.ask("POST", "ssh/roles/hourly", { ...SSH_ROLE, ttl: "1h" });
    await vault.ask("POST", "kubernetes/roles/web", {
      allowed_kubernetes_namespaces: "shop",
      service_account_name: "web",
    });
    await importAll();
  }, SERVICE_START_MS);

  afterAll(async () => {
    await Promise.all([vault.close(), ours.close()]);
    rmSync(home, { recursive: true, force: true });
  });

  it("lets a PKI role certify every address, until any date", async () => {
    expect(await ours.ask("GET", "pki/roles/shop")).toMatchObject({
      allow_ip_sans: true,
      allowed_ip_sans_cidr: [],
      not_after_bound: "permit",
    });
  });

  it("lets an SSH role without a ttl sign for the mount's, and shows that only there", async () => {
    expect(await ours.ask("GET", "ssh/roles/monthly")).toMatchObject({ use_mount_ttl: true });
    expect(await ours.ask("GET", "ssh/roles/hourly")).not.toHaveProperty("use_mount_ttl");
  });

  it("lets the tokens of an existing service account last as long as the mount's leases", async () => {
    expect(await ours.ask("GET", "kubernetes/roles/web")).toMatchObject({ use_mount_ttl: true });
  });

  it("finds no difference in these roles when it is repeated", async () => {
    expect(JSON.stringify(await importAll())).not.toMatch(/use_mount_ttl|ip_sans|not_after_bound/);
  });
});
