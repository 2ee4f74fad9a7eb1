/** `strongroom import` and `export` with a real OpenBao, and `import` from Vault. */

import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { CHILD_ENVIRONMENT, SERVICE_START_MS } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { VAULTS } from "../../support/peers.ts";
import { DevServer } from "../dev-process.ts";
import { exampleOf, runScript } from "../docs/guide.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";

const VALUE = "never-printed";
const MANY = 40;

let home: string;
let bao: DevServer;
let strongroom: DevServer;

beforeAll(async () => {
  home = mkdtempSync(join(tmpdir(), "strongroom-import-"));
  bao = await DevServer.start(home, "OpenBao");
  strongroom = await DevServer.start(home);
  await fill(bao);
});

afterAll(async () => {
  for (const server of [bao, strongroom]) await server?.close();
  rmSync(home, { recursive: true, force: true });
});

async function fill(server: DevServer): Promise<void> {
  const post = (path: string, body: Readonly<Record<string, unknown>>) => server.ask("POST", path, body);
  await post("sys/mounts/old", { type: "kv", description: "plain", config: { max_lease_ttl: "48h" } });
  await post("old/a/b", { value: VALUE });
  await post("secret/metadata/app", { custom_metadata: { owner: "x" }, max_versions: 4, cas_required: true });
  for (let cas = 0; cas < 6; cas++)
    await post("secret/data/app", { data: { value: `${VALUE}-${cas}` }, options: { cas } });
  await post("secret/delete/app", { versions: [3] });
  await post("secret/destroy/app", { versions: [4] });
  for (let i = 0; i < MANY; i++) await post(`secret/data/many/${i}`, { data: { value: VALUE, i } });
  await post("sys/policies/acl/reader", { policy: 'path "secret/data/*" { capabilities = ["read"] }' });
  await post("sys/auth/approle", { type: "approle" });
  await post("auth/approle/role/web", { token_policies: ["reader"], token_ttl: "1h", secret_id_num_uses: 5 });
  await post("sys/auth/people", { type: "userpass" });
  await post("auth/people/users/alice", { password: VALUE, token_policies: ["reader"] });
  // Servers show these older names only if they were written last.
  await post("auth/people/users/bob", { password: VALUE, policies: "reader", ttl: "1h", bound_cidrs: "10.0.0.1/32" });
  await post("auth/approle/role/old", { policies: "reader", period: "1h", bound_cidr_list: "10.0.0.0/8" });
  await post("secret/data/CORP%5Csvc", { data: { value: VALUE } });
}

interface Ended {
  readonly code: number | null;
  readonly output: string;
}

function start(args: readonly string[], server: DevServer) {
  const env = {
    ...CHILD_ENVIRONMENT,
    HOME: home,
    VAULT_ADDR: server.address,
    VAULT_TOKEN: "root",
    VAULT_REMOTE_TOKEN: "root",
    VAULT_PASSPHRASE: "correct horse",
  };
  const child = spawn(process.execPath, ["--conditions=source", STRONGROOM, ...args], { env });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
  const ended = new Promise<Ended>((resolve) => child.on("close", (code) => resolve({ code, output })));
  return { child, ended };
}

async function run(args: readonly string[], server: DevServer = strongroom): Promise<Ended> {
  const ended = await start(args, server).ended;
  expect(ended.output).not.toContain(VALUE);
  return ended;
}

const secretsOf = async (server: DevServer) =>
  (await server.ask<{ readonly keys: readonly string[] }>("LIST", "secret/metadata/many").catch(() => ({ keys: [] })))
    .keys;

async function expectCopy(server: DevServer, source = bao): Promise<void> {
  expect(await secretsOf(server)).toHaveLength(MANY);
  expect(await server.ask("GET", "secret/data/CORP%5Csvc")).toMatchObject({ data: { value: VALUE } });
  expect(await server.ask("GET", "old/a/b")).toEqual({ value: VALUE });
  expect(await server.ask("GET", "secret/data/app?version=5")).toMatchObject({ data: { value: `${VALUE}-4` } });
  expect(await server.ask("GET", "secret/metadata/app")).toMatchObject({
    cas_required: true,
    current_version: 6,
    custom_metadata: { owner: "x" },
    max_versions: 4,
    versions: { 3: { destroyed: true }, 4: { destroyed: true }, 6: { destroyed: false } },
  });
  const role = await source.ask("GET", "auth/approle/role/web/role-id");
  expect(await server.ask("GET", "auth/approle/role/web/role-id")).toEqual(role);
  expect(await server.ask("GET", "auth/approle/role/web")).toMatchObject({ token_ttl: 3600, secret_id_num_uses: 5 });
  expect(await server.ask("GET", "auth/people/users/alice")).toMatchObject({ token_policies: ["reader"] });
  expect(await server.ask("GET", "sys/mounts/old")).toMatchObject({
    description: "plain",
    config: { max_lease_ttl: 172_800 },
  });
}

describe("import", () => {
  it("copies a server with the commands of the guide", async () => {
    const target = await DevServer.start(home);
    onTestFinished(target.close);
    const addresses = { "https://strongroom:8200": target.address, "https://old-vault:8200": bao.address };
    await runScript(exampleOf("operate/import.md", addresses), {
      input: "root\n",
      environment: { VAULT_REMOTE_TOKEN: "root" },
    });
    await expectCopy(target);
  });

  it.each(VAULTS)("copies the secrets, policies and logins of %s", { timeout: SERVICE_START_MS }, async (peer) => {
    const vault = await DevServer.start(home, peer);
    onTestFinished(vault.close);
    const target = await DevServer.start(home);
    onTestFinished(target.close);
    await fill(vault);
    const done = await run(["import", "-rate=0", vault.address], target);
    expect(done).toMatchObject({ code: 0, output: expect.stringContaining("are equal at both ends") });
    await expectCopy(target, vault);
    const { policy } = await vault.ask("GET", "sys/policies/acl/reader");
    expect(await target.ask("GET", "sys/policies/acl/reader")).toMatchObject({ policy });
  });

  it("plans, continues after it was killed, and compares both ends", async () => {
    const plan = await run(["import", "-plan", bao.address]);
    expect(plan).toMatchObject({ code: 0, output: expect.stringContaining(`secrets in secret/   ${MANY + 2}    0`) });
    expect(await secretsOf(strongroom)).toEqual([]);

    const killed = start(["import", "-rate=20", bao.address], strongroom);
    await vi.waitUntil(async () => (await secretsOf(strongroom)).length > 3, { timeout: 60_000 });
    killed.child.kill("SIGKILL");
    await killed.ended;
    expect((await secretsOf(strongroom)).length).toBeLessThan(MANY);

    const done = await run(["import", "-rate=0", bao.address]);
    expect(done).toMatchObject({ code: 0, output: expect.stringContaining("are equal at both ends") });
    await expectCopy(strongroom);
    const original = await bao.ask<{ readonly created_time: string }>("GET", "secret/metadata/app");
    const copy = await strongroom.ask<{ readonly created_time: string }>("GET", "secret/metadata/app");
    expect(Date.parse(copy.created_time)).toBe(Date.parse(original.created_time));
  });

  it("adds new versions later, and keeps what is different", async () => {
    await bao.ask("POST", "secret/data/many/1", { data: { value: "newer" } });
    await strongroom.ask("POST", "secret/data/many/2", { data: { value: "own" } });
    const again = await run(["import", "-rate=0", "-only=secret", "-format=json", bao.address]);
    expect(again.code).toBe(2);
    expect(JSON.parse(again.output)).toMatchObject({ data: { different: ["secret/many/2"], failed: {} } });
    expect(await strongroom.ask("GET", "secret/data/many/1")).toMatchObject({ data: { value: "newer" } });
    expect(await strongroom.ask("GET", "secret/data/many/2")).toMatchObject({ data: { value: "own" } });
  });
});

describe("export", () => {
  it("fills another OpenBao", async () => {
    const other = await DevServer.start(home, "OpenBao");
    try {
      const killed = start(["export", "-rate=100", other.address], strongroom);
      await vi.waitUntil(async () => (await secretsOf(other)).length > 3, { timeout: 60_000 });
      killed.child.kill("SIGKILL");
      await killed.ended;
      expect(await run(["export", "-rate=0", other.address])).toMatchObject({ code: 0 });
      await expectCopy(other);
    } finally {
      await other.close();
    }
  });

  it("writes an encrypted file that import reads", async () => {
    const file = join(home, "backup.age");
    expect(await run(["export", "-rate=0", file])).toMatchObject({ code: 0 });
    const stored = readFileSync(file, "latin1");
    expect([stored.startsWith("age-encryption.org/v1\n"), stored.includes(VALUE)]).toEqual([true, false]);
    expect(existsSync(`${file}.part`)).toBe(false);
    expect(await run(["export", file])).toMatchObject({ code: 1, output: expect.stringContaining("exists already") });
    const other = await DevServer.start(home);
    try {
      expect(await run(["import", "-rate=0", file], other)).toMatchObject({ code: 0 });
      await expectCopy(other);
    } finally {
      await other.close();
    }
  });
});

describe("what import leaves behind", () => {
  const DENY = 'path "secret/data/app" { capabilities = ["deny"] }';

  beforeAll(async () => {
    const post = (path: string, body: Readonly<Record<string, unknown>> = {}) => bao.ask("POST", path, body);
    await post("sys/namespaces/team");
    await post("identity/entity", { name: "ada" });
    await post("identity/group", { name: "contractors", policies: ["no-app"] });
    const { method_id } = await post("identity/mfa/method/totp", { issuer: "x" });
    const { accessor } = await bao.ask("GET", "sys/auth/people");
    await post("identity/mfa/login-enforcement/all", {
      mfa_method_ids: [method_id],
      auth_method_accessors: [accessor],
    });
    await post("identity/oidc/scope/profile");
    await post("auth/token/roles/ci");
    await post("sys/policies/password/long", { policy: 'length = 20\nrule "charset" { charset = "abcdef" }' });
    await post("sys/quotas/rate-limit/global", { rate: 100_000 });
    await post("sys/config/cors", { allowed_origins: ["https://example.org"] });
    const { policy } = await bao.ask("GET", "sys/policies/acl/default");
    await post("sys/policies/acl/default", { policy: `${policy}\n${DENY}` });
    const own = `path "secret/data/{{identity.entity.aliases.${accessor}.name}}" { capabilities = ["read"] }`;
    await post("sys/policies/acl/own", { policy: own });
    await post("sys/policies/acl/rule-ends", {
      policy: 'path "a" { capabilities = ["read"]\n expiration = "2099-01-01T00:00:00Z" }',
    });
    await post("sys/mounts/transit", { type: "transit" });
    await post("transit/keys/cards");
    await post("sys/mounts/pki", { type: "pki" });
    await post("pki/roles/web", { allow_any_name: true });
    await post("sys/auth/cert", { type: "cert" });
  });

  it("is listed in the plan and in the result, which is no success", async () => {
    const plan = await run(["import", "-plan", "-rate=0", bao.address]);
    const done = await run(["import", "-rate=0", "-replace", bao.address]);
    const [, result = ""] = done.output.split("The copy is incomplete.");
    for (const line of [
      "keys of transit/: cards. The source does not hand them out",
      "sys/policies/acl/rule-ends: failed to parse policy",
    ]) {
      expect(plan.output).toContain(line);
      expect(result).toContain(line);
    }
    expect(done.code).toBe(2);
    expect(done.output).not.toContain("equal");
  });

  it("is more for an export", async () => {
    const { output } = await run(["export", "-plan", "-rate=0", join(home, "more.age")]);
    for (const line of [
      "namespaces: team/.",
      "entities: ada.",
      "groups: contractors.",
      "MFA methods: ",
      "MFA login enforcements: all.",
      "OIDC scopes: profile.",
      "token roles: ci.",
      "password policies: long.",
      "rate limit quotas: global.",
      "CORS settings: allowed_headers, allowed_origins, enabled.",
      "transit/ (transit): Strongroom has this engine",
      "roles of pki/: web.",
      "auth/cert/ (cert): Strongroom has this auth method",
    ]) {
      expect(output).toContain(line);
    }
  });

  it("is nothing for a namespace that is copied by itself", async () => {
    await bao.ask("POST", "team/sys/mounts/kv", { type: "kv" });
    await bao.ask("POST", "team/kv/a", { value: VALUE });
    const done = await run(["import", "-rate=0", "-remote-namespace=team", "-namespace=team", bao.address]);
    expect(done).toMatchObject({ code: 0, output: expect.stringContaining("2 settings and secrets are equal") });
  });

  it("counts only if it was asked for", async () => {
    expect(await run(["import", "-rate=0", "-only=old", "-only=auth/people/", bao.address])).toMatchObject({ code: 0 });
    expect(await run(["import", "-rate=0", "-only=old", "-only=policies", bao.address])).toMatchObject({ code: 2 });
  });

  it("is no failure if the source does not hand it out, and is listed once", async () => {
    await bao.ask("POST", "pki/keys/generate/internal", { key_type: "ec" });
    const { code, output } = await run(["import", "-rate=0", "-only=transit", "-only=pki", bao.address]);
    expect(code, output).toBe(0);
    expect(output.match(/Left out|keys of transit\/: cards|private keys of pki\//g)).toHaveLength(3);
  });
});
