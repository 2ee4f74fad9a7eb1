/** OpenTofu manages a token role that only forbids a policy, and an MFA enforcement with all that it names. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { expect, it, onTestFinished } from "vitest";
import { openTofu } from "../open-tofu.ts";
import { commandAt, runningNodes } from "../three-nodes.ts";

const CONFIGURATION = `
terraform {
  required_providers {
    vault = { source = "hashicorp/vault" }
  }
}
resource "vault_token_auth_backend_role" "jobs" {
  role_name           = "jobs"
  disallowed_policies = ["admin"]
}
resource "vault_auth_backend" "people" { type = "userpass" }
resource "vault_identity_entity" "ann" { name = "ann" }
resource "vault_identity_group" "inner" { name = "inner" }
resource "vault_identity_group" "outer" {
  name             = "outer"
  member_group_ids = [vault_identity_group.inner.id]
}
resource "vault_identity_mfa_totp" "app" { issuer = "Shop" }
resource "vault_identity_mfa_login_enforcement" "staff" {
  name                  = "staff"
  mfa_method_ids        = [vault_identity_mfa_totp.app.method_id]
  auth_method_accessors = [vault_auth_backend.people.accessor]
  identity_group_ids    = [vault_identity_group.outer.id]
  identity_entity_ids   = [vault_identity_entity.ann.id]
}
`;

let cluster: LocalCluster;
runningNodes(1, async (up) => {
  cluster = up;
});

it("has an empty second plan, and destroys everything", { timeout: SERVICE_START_MS }, async () => {
  const folder = mkdtempSync(join(tmpdir(), "strongroom-terraform-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(join(folder, "main.tf"), CONFIGURATION);
  const tofu = await openTofu(folder);
  const environment = {
    VAULT_ADDR: cluster.nodes[0]?.apiAddress ?? "",
    VAULT_CACERT: cluster.caCertificateFile,
    VAULT_TOKEN: cluster.rootToken,
  };
  await tofu(["apply", "-auto-approve"], environment);
  await tofu(["plan", "-detailed-exitcode"], environment);
  expect(await commandAt(cluster, 0, "read -field=inheritable identity/mfa/login-enforcement/staff")).toBe("true");
  await tofu(["destroy", "-auto-approve"], environment);
  expect(await commandAt(cluster, 0, "auth list")).not.toContain("userpass");
});
