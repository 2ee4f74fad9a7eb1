/** Delivery and `strongroom run` against three nodes and PostgreSQL. */

import { spawn } from "node:child_process";
import { createPrivateKey, X509Certificate } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LocalCluster } from "@strongroom/cli";
import {
  type Activity,
  auth,
  Delivery,
  type DeliveryOptions,
  type HttpConnection,
  type JsonObject,
  type Reader,
} from "@strongroom/delivery";
import { CHILD_ENVIRONMENT } from "@strongroom/network/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import { mountDatabase } from "../../long/chaos/database-users.ts";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { threeNodes } from "../three-nodes.ts";

const SOON = { timeout: 30_000, interval: 20 };
const POLICY = `
path "secret/*" { capabilities = ["read", "list"] }
path "old/*" { capabilities = ["read", "list"] }
path "database/creds/*" { capabilities = ["read"] }
path "database/static-creds/*" { capabilities = ["read"] }
path "pki/issue/web" { capabilities = ["update"] }`;

const postgres = new Postgres();
let cluster: LocalCluster;

async function write(path: string, body: object = {}): Promise<{ data: JsonObject; auth: JsonObject }> {
  const request = { method: "POST", path, body: JSON.stringify(body) } as const;
  const { status, text } = await cluster.request(await cluster.leader(), request);
  expect(status, text).toBeLessThan(300);
  return JSON.parse(text || "{}");
}

async function approle(roleId: string, settings: object = {}) {
  await write(`auth/approle/role/${roleId}`, { role_id: roleId, token_policies: "app", ...settings });
  return auth.approle({
    roleId,
    secretId: String((await write(`auth/approle/role/${roleId}/secret-id`)).data["secret_id"]),
  });
}

function open(options: Partial<DeliveryOptions>, settings: Partial<HttpConnection> = {}) {
  const activity: Activity[] = [];
  const addresses = cluster.nodes.map(({ apiAddress }) => apiAddress);
  const delivery = new Delivery({
    connection: { ...settings, addresses, caCert: readFileSync(cluster.caCertificateFile, "utf8"), deadlineMs: 20_000 },
    overlapMs: 500,
    onActivity: (event) => activity.push(event),
    ...options,
  });
  onTestFinished(() => delivery.close({ revoke: true }));
  const count = (kind: Activity["kind"]) => activity.filter((event) => event.kind === kind).length;
  const follow = async <T>(render: (reader: Reader) => Promise<T>) => {
    const target: { value?: T } = {};
    await delivery.subscribe({ render, deliver: (value) => void Object.assign(target, { value }) }).settled();
    return target as { value: T };
  };
  return { delivery, count, follow };
}

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), "strongroom-delivery-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

const kv = (path: string) => async (reader: Reader) => (await reader.secret(path))?.data["data"];
const user = (path: string) => async (reader: Reader) => {
  const { data = {}, leaseId } = (await reader.secret(path)) ?? {};
  return { user: String(data["username"]), password: String(data["password"]), leaseId };
};
const dynamicUsers = async () => (await postgres.users()).filter((name) => String(name).startsWith("v-"));

threeNodes(async (up) => {
  cluster = up;
  await mountDatabase({ cluster, postgres });
  await write("sys/policies/acl/app", { policy: POLICY });
  await write("sys/mounts/pki", { type: "pki" });
  await write("pki/root/generate/internal", { common_name: "ca", key_type: "ec" });
  await write("pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "1h" });
  await write("sys/auth/approle", { type: "approle" });
});

/** Runs a shell script with the variables of one database user. It ends when its standard input does. */
function runWithUser(args: readonly string[], environment: object = {}) {
  const [first, ...others] = cluster.nodes.map(({ apiAddress }) => apiAddress);
  const fallbacks = others.map((address) => `-fallback-address=${address}`);
  const sources = ["U=database/creds/brief#username", "P=database/creds/brief#password"];
  const command = ["sh", "-c", 'echo "$U $P"; read -r _'];
  const all = ["--conditions=source", STRONGROOM, "run", ...fallbacks, ...args, ...sources, "--", ...command];
  const env = {
    ...CHILD_ENVIRONMENT,
    HOME: "/nonexistent",
    VAULT_ADDR: first,
    VAULT_CACERT: cluster.caCertificateFile,
  };
  const child = spawn(process.execPath, all, { env: { ...env, ...environment }, stdio: ["pipe", "pipe", "inherit"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  let out = "";
  child.stdout.on("data", (chunk: Buffer) => (out += chunk.toString()));
  const closed = once(child, "close");
  return {
    async started(count: number) {
      await expect.poll(() => out.split("\n").length, SOON).toBeGreaterThan(count);
      const [name = "", password = ""] = out.split("\n")[count - 1]?.split(" ") ?? [];
      return { user: name, password };
    },
    async end() {
      child.stdin.end("\n");
      expect(await closed).toEqual([0, null]);
      await expect.poll(dynamicUsers, SOON).toEqual([]);
    },
  };
}

describe("delivery", { timeout: 120_000 }, () => {
  it("follows KV secrets of both versions and folders, with one watch for each mount", async () => {
    await write("sys/mounts/old", { type: "kv" });
    await write("old/a", { n: 1 });
    await write("secret/data/database/x", { data: { n: 1 } });
    const { delivery, follow, count } = open({ login: await approle("kv") });
    const all = await follow(async (reader) => ({
      bare: await kv("secret/database/x")(reader),
      full: await kv("secret/data/database/x")(reader),
      pinned: await kv("secret/database/x?version=1")(reader),
      version: (await reader.secret("secret/metadata/database/x"))?.data["current_version"],
      later: await kv("secret/later")(reader),
      names: await reader.list("secret/"),
      old: (await reader.secret("old/a"))?.data,
    }));
    const [one, two] = [{ n: 1 }, { n: 2 }];
    expect(all.value).toEqual({ bare: one, full: one, pinned: one, version: 1, names: ["database/"], old: one });
    // Six sources, and the batch that proves their state.
    expect(count("read")).toBe(7);
    await write("secret/data/database/x", { data: two });
    await write("secret/data/later", { data: two });
    await write("old/a", two);
    const names = ["database/", "later"];
    await expect
      .poll(() => all.value, SOON)
      .toEqual({ bare: two, full: two, pinned: one, version: 2, later: two, names, old: two });
    expect(delivery.status).toMatchObject({ authenticated: true, watches: 3 });
    await write("sys/mounts/old/tune", { options: { version: "2" } });
    await write("old/data/a", { data: { n: 3 } });
    await expect.poll(() => all.value.old, SOON).toMatchObject({ data: { n: 3 } });
  });

  it("replaces a revoked lease and a revoked token at once, and leaves no user behind", async () => {
    const { delivery, follow, count } = open({ login: await approle("revoked") });
    const target = await follow(user("database/creds/reader"));
    const first = target.value;
    await write("sys/leases/revoke", { lease_id: first.leaseId });
    await expect.poll(() => target.value.user, SOON).not.toBe(first.user);
    const second = target.value;
    await write("auth/token/revoke", { token: delivery.token });
    await expect.poll(() => target.value.user, SOON).not.toBe(second.user);
    await postgres.query("SELECT 1", target.value);
    expect([count("login"), count("issue")]).toEqual([2, 3]);
    await delivery.close({ revoke: true });
    await expect.poll(dynamicUsers, SOON).toEqual([]);
  });

  it("follows the rotation of a static role", async () => {
    await postgres.query("CREATE ROLE fixed LOGIN");
    await write("database/static-roles/fixed", { db_name: "main", username: "fixed", rotation_period: "1h" });
    const target = await open({ login: await approle("static") }).follow(user("database/static-creds/fixed"));
    const { password } = target.value;
    await write("database/rotate-role/fixed");
    await expect.poll(() => target.value.password, SOON).not.toBe(password);
    await postgres.query("SELECT 1", target.value);
  });

  it("unwraps a secret ID, and after a restart issues only what was revoked meanwhile", async () => {
    await approle("wrapped", { secret_id_num_uses: 1 });
    const wrappedBy = "auth/approle/role/wrapped/secret-id";
    const { body } = await open({ login: auth.token(cluster.rootToken) }).delivery.send(
      { method: "POST", target: `/v1/${wrappedBy}`, headers: { "x-vault-wrap-ttl": "60" } },
      { authenticate: true },
    );
    const file = join(temporaryDirectory(), "secret-id");
    writeFileSync(file, JSON.parse(Buffer.from(body).toString()).wrap_info.token);
    const states: string[] = [];
    const start = async () => {
      const login = auth.approle({ roleId: "wrapped", secretId: { file, remove: true }, wrappedBy });
      const opened = open({ login, state: states.at(-1), save: (text) => void states.push(text) });
      const { value } = await opened.follow(async (reader) => ({
        kept: await user("database/creds/reader")(reader),
        revoked: await user("database/creds/reader?second")(reader),
        certificate: (await reader.certificate("pki/issue/web", { common_name: "web" })).certificate,
      }));
      return { ...opened, value };
    };
    const first = await start();
    await first.delivery.close();
    await write("sys/leases/revoke", { lease_id: first.value.revoked.leaseId });
    const second = await start();
    expect(second.value).toEqual({ ...first.value, revoked: expect.not.objectContaining(first.value.revoked) });
    expect([second.delivery.token, second.count("issue")]).toEqual([first.delivery.token, 1]);
    await second.delivery.close({ revoke: true });
    await expect(start()).rejects.toThrow(file);
  });

  it("keeps an existing certificate, replaces it before it expires, and logs in with one", async () => {
    const parameters = { common_name: "web", ttl: "9s" };
    const issued = async (body: object) => {
      const { data } = await write("pki/issue/web", body);
      return {
        certificate: String(data["certificate"]),
        privateKey: String(data["private_key"]),
        ca: data["issuing_ca"],
      };
    };
    const client = await issued({ common_name: "client" });
    await write("sys/auth/cert", { type: "cert" });
    await write("auth/cert/certs/app", { certificate: client.ca, token_policies: "app" });
    const identity = { clientCert: () => client.certificate, clientKey: () => client.privateKey };
    const { delivery, follow } = open({ login: auth.cert() }, identity);
    await delivery.authenticated();
    const existing = await issued(parameters);
    const target = await follow((reader) => reader.certificate("pki/issue/web", parameters, existing));
    expect(target.value).toBe(existing);
    await expect.poll(() => target.value, SOON).not.toBe(existing);
    const next = new X509Certificate(target.value.certificate);
    expect(next.checkPrivateKey(createPrivateKey(target.value.privateKey ?? ""))).toBe(true);
    // A certificate is dated back by 30 s.
    expect(next.validFromDate.getTime() + 30_000).toBeLessThan(
      new X509Certificate(existing.certificate).validToDate.getTime(),
    );
  });

  it("follows a token file", async () => {
    const file = join(temporaryDirectory(), "token");
    const { delivery } = open({ login: auth.token({ file }) });
    await expect(delivery.authenticated()).rejects.toThrow(file);
    for (let i = 0; i < 2; i++) {
      const token = String((await write("auth/token/create", { policies: ["app"] })).auth["client_token"]);
      writeFileSync(file, `${token}\n`);
      await expect.poll(() => delivery.token, SOON).toBe(token);
    }
  });

  it("works in a namespace, with a token of its parent that has no default policy", async () => {
    await write("sys/namespaces/team");
    await write("team/sys/mounts/kv", { type: "kv-v2" });
    await write("sys/policies/acl/team", { policy: 'path "team/kv/data/app" { capabilities = ["read"] }' });
    const created = await write("auth/token/create", { policies: ["team"], no_default_policy: true });
    const login = auth.token(String(created.auth["client_token"]));
    const targets = [
      await open({ login }, { namespace: "team" }).follow(kv("kv/app")),
      await open({ login }).follow(kv("team/kv/app")),
    ];
    await write("team/kv/data/app", { data: { n: 1 } });
    await expect.poll(() => targets.map(({ value }) => value), SOON).toEqual([{ n: 1 }, { n: 1 }]);
  });

  it("always holds a working user while short tokens end and the leader is killed", async () => {
    const { delivery, follow, count } = open({ login: await approle("short", { token_ttl: 12, token_max_ttl: 15 }) });
    const [target, secret] = [await follow(user("database/creds/reader")), await follow(kv("secret/failover"))];
    const used = new Set<string>();
    const queries = (async () => {
      while (used.size < 3) {
        const { value } = target;
        await postgres.query("SELECT pg_sleep(0.1)", value);
        used.add(value.user);
      }
    })();
    const leader = await cluster.leader();
    await cluster.kill(leader);
    await Promise.all([queries, cluster.restart(leader).then(() => cluster.openNode(leader))]);
    await write("secret/data/failover", { data: { n: 1 } });
    await expect.poll(() => secret.value, SOON).toEqual({ n: 1 });
    expect(count("login")).toBeGreaterThanOrEqual(3);
    await expect.poll(async () => (await dynamicUsers()).length, SOON).toBe(1);
    await delivery.close({ revoke: true });
    await expect.poll(dynamicUsers, SOON).toEqual([]);
  });
});

describe("run", { timeout: 120_000 }, () => {
  const briefRole = (ttl: string) =>
    write("database/roles/brief", {
      db_name: "main",
      creation_statements: `CREATE USER "{{name}}" PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`,
      default_ttl: ttl,
    });

  it("passes one leased credential, renews it while the command runs, and revokes it afterwards", async () => {
    await briefRole("6s");
    const { auth: created } = await write("auth/token/create", { policies: ["app"], ttl: "1h" });
    const run = runWithUser([], { VAULT_TOKEN: created["client_token"] });
    const credential = await run.started(1);
    await postgres.query("SELECT pg_sleep(7)", credential);
    await postgres.query("SELECT 1", credential);
    expect(await dynamicUsers()).toEqual([credential.user]);
    await run.end();
  });

  it("logs in by itself, and restarts the command with a new user although its first node is dead", async () => {
    await briefRole("1h");
    await approle("run");
    const secretId = String((await write("auth/approle/role/run/secret-id")).data["secret_id"]);
    const run = runWithUser([
      "-on-change=restart",
      "-method=approle",
      "-login=role_id=run",
      `-login=secret_id=${secretId}`,
    ]);
    const first = await run.started(1);
    await cluster.kill(0);
    await write("sys/leases/revoke-prefix/database/creds/brief");
    const second = await run.started(2);
    expect(second.user).not.toBe(first.user);
    await postgres.query("SELECT 1", second);
    await run.end();
  });
});
