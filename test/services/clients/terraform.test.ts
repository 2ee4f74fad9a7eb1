/** OpenTofu takes the example of the manual through its life, against a follower of three nodes and PostgreSQL. */

import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { argumentsOf, exampleOf } from "../docs/guide.ts";
import { openTofu, type Tofu } from "../open-tofu.ts";
import { commandAt, threeNodes } from "../three-nodes.ts";

const root = resolve(import.meta.dirname, "../../..");
const folder = mkdtempSync(join(tmpdir(), "strongroom-terraform-"));
const postgres = new Postgres();
let cluster: LocalCluster;
let follower = 0;
let runTofu: Tofu;

threeNodes(async (up) => {
  cluster = up;
  follower = ((await up.leader()) + 1) % 3;
  await postgres.query("CREATE ROLE provisioner LOGIN CREATEROLE PASSWORD 'change-me'");
});

beforeAll(async () => {
  cpSync(join(root, "docs/examples/terraform"), folder, { recursive: true });
  runTofu = await openTofu(folder);
}, SERVICE_START_MS);

afterAll(() => rmSync(folder, { recursive: true, force: true }));

/** The commands of the guide. The provider is installed already, so `tofu init` is left out. */
const guide = (): string =>
  exampleOf("clients/terraform.md", {
    "https://strongroom.example.com:8200": cluster.nodes[follower]?.apiAddress ?? "",
    "ca.crt": cluster.caCertificateFile,
    "strongroom login    # the provider uses the stored token": `export VAULT_TOKEN=${cluster.rootToken}`,
    "tofu init\n": "",
  });

function tofu(...args: string[]): Promise<string> {
  const exported = [...guide().matchAll(/^export (\w+)=(.*)$/gm)].map(([, name, value]) => [name, value]);
  return runTofu(args, {
    TF_VAR_postgres_address: `127.0.0.1:${postgres.port}`,
    TF_VAR_postgres_user: "provisioner",
    TF_VAR_postgres_password: "change-me",
    ...Object.fromEntries(exported),
  });
}

const command = (line: string): Promise<string> => commandAt(cluster, follower, line);
const members = async () =>
  JSON.parse(await command("read -format=json identity/group/name/on-call")).data.member_entity_ids ?? [];

describe("OpenTofu", () => {
  let account = { user: "", password: "" };

  it("configures a cluster, and its second plan is empty", async () => {
    await tofu(...argumentsOf(/^tofu .*/m.exec(guide())?.[0] ?? ""), "-auto-approve");
    await tofu("plan", "-detailed-exitcode");
    expect(await members()).toHaveLength(1);
  });

  it("lets an application log in and get a database user", async () => {
    const roleId = await command("read -field=role_id auth/approle/role/orders/role-id");
    const secretId = await command("write -f -field=secret_id auth/approle/role/orders/secret-id");
    const token = await command(`write -field=token auth/approle/login role_id=${roleId} secret_id=${secretId}`);
    const { json } = await cluster.request(follower, { method: "GET", path: "database/creds/orders", token });
    const gated = await cluster.request(follower, { method: "GET", path: "database/config/orders", token });
    expect(gated.refusal).toMatchObject({ subcode: "approval_required" });
    const { username, password } = (json?.data ?? {}) as { username: string; password: string };
    account = { user: username, password };
    expect(await postgres.query("SELECT 1", account)).toEqual([1]);
  });

  it("removes the last member of a group", async () => {
    await tofu("apply", "-auto-approve", "-var=on_call=false");
    expect(await members()).toEqual([]);
  });

  it("destroys the configuration, after which the database user cannot log in", async () => {
    await tofu("destroy", "-auto-approve");
    await expect(postgres.query("SELECT 1", account)).rejects.toThrow(/authentication failed|not permitted to log in/);
    expect(Object.keys(JSON.parse(await command("auth list -format=json")))).toEqual(["token/"]);
  });
});
