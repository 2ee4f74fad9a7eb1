/** One command undoes a `tofu destroy` with the real provider. */
import { X509Certificate } from "node:crypto";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { SERVICE_START_MS } from "@strongroom/network/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { expect, it } from "vitest";
import { DevApi } from "../dev-api.ts";
import { openTofu } from "../open-tofu.ts";

interface Report {
  readonly failed: readonly object[];
  readonly other_writes: readonly { readonly path: string }[];
  readonly not_searched: readonly string[];
}

const PLAINTEXT = btoa("order 42");

const api = new DevApi();
const postgres = new Postgres();

/** Returns the body of a login with a new secret ID. */
async function credentialOf(role: string): Promise<object> {
  return {
    ...(await api.send(`GET ${role}/role-id`)).data,
    secret_id: (await api.write(`${role}/secret-id`)).data["secret_id"],
  };
}

it(
  "a destroyed configuration returns with its keys, and a plan shows only the writes that the command has listed",
  async () => {
    const file = (name: string): string => join(api.home, name);
    cpSync(join(import.meta.dirname, "destroy.tf"), file("main.tf"));
    await postgres.query("CREATE ROLE admin SUPERUSER LOGIN PASSWORD 'first'");
    const policy = 'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }';
    await api.write("sys/policies/acl/admin", { policy });
    await api.write("sys/auth/ci", { type: "approle" });
    await api.write("auth/ci/role/terraform", { token_policies: "admin" });
    const { auth } = await api.write("auth/ci/login", await credentialOf("auth/ci/role/terraform"));
    const environment = { ...api.environment, VAULT_TOKEN: auth.client_token, TF_VAR_postgres_url: postgres.url };
    const tofu = await openTofu(api.home);
    await tofu(["apply", "-auto-approve"], environment);
    cpSync(file("terraform.tfstate"), file("earlier.tfstate"));
    await api.write("database/rotate-root/main");
    const ca = new X509Certificate((await api.send("GET pki/cert/ca")).data["certificate"] ?? "");
    const { ciphertext } = (await api.write("transit/encrypt/orders", { plaintext: PLAINTEXT })).data;
    const application = await credentialOf("auth/apps/role/outside");

    const since = new Date().toISOString();
    await tofu(["destroy", "-auto-approve"], environment);
    expect((await api.send("POST auth/apps/login", application)).status).toBeGreaterThan(399);
    const line = ["trash", "restore", `-since=${since}`, "-by=terraform", "-format=json"];
    const { code, out, err } = await run(line, { environment: { ...api.environment, HOME: api.home } });
    const report = (JSON.parse(out) as { data: Report }).data;
    expect([code, report.failed, report.not_searched], err).toEqual([3, [], []]);

    const { certificate = "" } = (await api.write("pki/issue/web", { common_name: "www.shop.example", ttl: "1h" }))
      .data;
    expect(new X509Certificate(certificate).verify(ca.publicKey)).toBe(true);
    expect((await api.write("transit/decrypt/orders", { ciphertext })).data["plaintext"]).toBe(PLAINTEXT);
    const { client_token: token } = (await api.write("auth/apps/login", application)).auth;
    expect((await api.send("GET kv-v2/data/db", undefined, token)).data["data"]).toEqual({ password: "first" });
    const { username: user = "", password = "" } = (await api.send("GET database/creds/shop")).data;
    expect(await postgres.query("SELECT 1", { user, password })).toEqual([1]);

    cpSync(file("earlier.tfstate"), file("terraform.tfstate"));
    const plan = await tofu(["plan"], environment);
    expect([...plan.matchAll(/^ {2}# (\S+) (?:will|must) be/gm)].map(([, name = ""]) => name).sort(), plan).toEqual([
      "vault_approle_auth_backend_role_secret_id.inside",
      "vault_identity_group_member_entity_ids.devs",
    ]);
    expect(report.other_writes.map(({ path }) => path).sort()).toEqual([
      "auth/apps/role/inside/secret-id-accessor/destroy",
      expect.stringMatching(/^identity\/group\/id\//),
    ]);
  },
  SERVICE_START_MS,
);
