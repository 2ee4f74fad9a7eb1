/** A complete move by the steps of the guide, while applications run behind a proxy. The tests build on each other. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "@strongroom/cli/testing";
import { CHILD_ENVIRONMENT, SERVICE_START_MS, startProgram } from "@strongroom/network/testing";
import { until } from "@strongroom/runtime/testing";
import { Postgres } from "@strongroom/secrets/testing";
import { parseSerial, readCrl } from "@strongroom/x509";
import { beforeAll, describe, expect, it } from "vitest";
import { moveSources, peerCommand } from "../../support/peers.ts";
import { RaftPeer } from "../../support/raft-peer.ts";
import { DevServer } from "../dev-process.ts";
import { exampleOf, runScript } from "../docs/guide.ts";
import { Application, call, certified, lookUp, type Place, pool, type Reply, writer } from "./applications.ts";
import { importComplete } from "./complete-move.ts";
import { SwitchingProxy } from "./switching-proxy.ts";

type Body = Readonly<Record<string, unknown>>;

const GUIDE = "operate/move-from-vault.md";
const POLICY = ["kv/*", "database/creds/*", "transit/*", "pki/issue/*"]
  .map((path) => `path "${path}" { capabilities = ["create", "read", "update"] }`)
  .join("\n");
const CREATION = `CREATE ROLE "{{name}}" LOGIN PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`;
/** Leases must outlast the pause of the clients, so they are longer on a host where the rehearsal is slow. */
const LEASE = { leastSeconds: 25, rehearsals: 3 };

const postgres = new Postgres();

describe.each(moveSources())("applications that move from %s", { timeout: 4 * SERVICE_START_MS }, (peer) => {
  const home = mkdtempSync(join(tmpdir(), "strongroom-applications-"));
  const namespace = peer === "OpenBao" ? "shop/north/" : "";
  const proxy = new SwitchingProxy();
  const applications: Application[] = [];
  const acknowledged: string[] = [];
  const revoked: Awaited<ReturnType<typeof credentials>>[] = [];
  let source: RaftPeer;
  let ours: DevServer;
  let place: Place;
  let stopAgent: (() => Promise<void>) | undefined;
  let agentFiles: readonly string[];
  let poolLease: Reply;
  let forgottenLease: Reply;
  let oldExpiryMs = 0;

  /** An operator's request, to either server directly. */
  const at = ({ port }: { readonly port: number }, path: string, body: Body = {}, method = "POST") =>
    call({ port, namespace }, "root", method, path, method === "POST" ? body : undefined);
  const there = (path: string, body?: Body, method?: string) => at(source, path, body, method);
  const command = (line: string) =>
    run(line.split(" "), { environment: { VAULT_ADDR: ours.address, VAULT_TOKEN: "root" } });
  const allWork = () => Promise.all(applications.map((application) => application.works()));
  const fileOf = (name: string) => readFileSync(join(home, name), "utf8");
  const hasUser = async ({ data }: Reply) =>
    (await postgres.query(`SELECT 1 FROM pg_roles WHERE rolname = '${data["username"]}'`)).length > 0;

  async function newLogin(role = "app", limits: Body = {}): Promise<Body> {
    return { role_id: role, secret_id: (await there(`auth/approle/role/${role}/secret-id`, limits)).data["secret_id"] };
  }

  /** Makes one credential of each kind, and returns them with the function that ends them at the old server. */
  async function credentials(secret: string) {
    const [destroyed, spent] = [await newLogin(), await newLogin("app", { num_uses: 1 })];
    const token = (await there("auth/approle/login", destroyed)).auth.client_token;
    const lease = await there("database/creds/app", {}, "GET");
    const serial = (await there("pki/issue/web", { common_name: "leaked.example.com" })).data["serial_number"] ?? "";
    await there(`kv/data/${secret}`, { data: { a: "b" } });
    const end = async () => {
      await there("auth/token/revoke", { token });
      await there("auth/approle/role/app/secret-id/destroy", destroyed);
      await there("auth/approle/login", spent);
      await there("sys/leases/revoke", { lease_id: lease.lease_id, sync: true });
      await there("pki/revoke", { serial_number: serial });
      await there(`kv/metadata/${secret}`, {}, "DELETE");
    };
    return { logins: [destroyed, spent], token, lease, serial, secret, end };
  }

  async function fillSource(): Promise<void> {
    if (namespace !== "")
      for (const path of ["sys/namespaces/shop", "shop/sys/namespaces/north"]) await source.ask("POST", path, {});
    await there("sys/auth/approle", { type: "approle" });
    await there("sys/mounts/kv", { type: "kv", options: { version: "2" } });
    for (const type of ["database", "transit", "pki", "ssh"]) await there(`sys/mounts/${type}`, { type });
    await there("sys/policies/acl/app", { policy: POLICY });
    await there("auth/approle/role/app", { role_id: "app", token_policies: "app", token_ttl: "1h" });
    const username = `admin_${peer.toLowerCase().replace(/\W/g, "_")}`;
    await postgres.query(`CREATE ROLE ${username} SUPERUSER LOGIN PASSWORD 'first'`);
    const connection = { connection_url: postgres.url, username, password: "first", allowed_roles: "*" };
    await there("database/config/main", { plugin_name: "postgresql-database-plugin", ...connection });
    // From now on only the old server knows this password.
    await there("database/rotate-root/main");
    await there("database/roles/app", { db_name: "main", creation_statements: CREATION, default_ttl: "1h" });
    await there("transit/keys/email", { derived: true, convergent_encryption: true });
    await there("transit/keys/email/rotate");
    await there("pki/root/generate/internal", { common_name: "Shop", key_type: "ec", ttl: "700h" });
    await there("pki/roles/web", { allowed_domains: "example.com", allow_subdomains: true, key_type: "ec", ttl: "1h" });
    await there("kv/data/banner", { data: { text: "before" } });
  }

  /** The secret ID has one use, so the agent cannot log in again. */
  async function startAgent(seconds: number): Promise<void> {
    await there("auth/approle/role/agent", { role_id: "agent", token_policies: "app", token_ttl: seconds });
    await there("database/roles/agent", { db_name: "main", creation_statements: CREATION, default_ttl: seconds });
    const config = `
      vault { address = "http://127.0.0.1:${proxy.port}" }
      template_config { static_secret_render_interval = "2s" }
      auto_auth {
        method "approle" {
          config = { role_id_file_path = "${home}/role-id", secret_id_file_path = "${home}/secret-id" }
        }
        sink "file" { config = { path = "${home}/token" } }
      }
      template {
        contents = "{{ with secret \\"database/creds/agent\\" }}{{ .Data.username }} {{ .Data.password }}{{ end }}"
        destination = "${home}/database"
      }
      template {
        contents = "{{ with secret \\"kv/data/banner\\" }}{{ .Data.data.text }}{{ end }}"
        destination = "${home}/banner"
      }`;
    const { secret_id: secretId } = await newLogin("agent", { num_uses: 1 });
    for (const [name, text] of Object.entries({ "agent.hcl": config, "role-id": "agent", "secret-id": secretId }))
      writeFileSync(join(home, name), String(text));
    stopAgent = await startProgram(
      [...peerCommand(peer, { reaches: [proxy.port] }), "agent", `-config=${home}/agent.hcl`],
      () => ["token", "database", "banner"].map(fileOf),
      { ...CHILD_ENVIRONMENT, HOME: home, VAULT_NAMESPACE: namespace },
    );
    agentFiles = ["token", "database"].map(fileOf);
  }

  beforeAll(async () => {
    [source, ours] = await Promise.all([
      RaftPeer.start(home, peer, { reaches: [postgres.port] }),
      DevServer.start(home),
      proxy.listen(),
    ]);
    proxy.switchTo(source);
    place = { port: proxy.port, namespace };
    await fillSource();
    const kinds = [
      writer(place, await newLogin(), acknowledged),
      pool(postgres.port, (lease) => {
        poolLease = lease;
      }),
      lookUp,
      certified,
    ];
    for (const kind of kinds) applications.push(await Application.start(place, await newLogin(), kind));
    return async () => {
      await Promise.all([stopAgent?.(), ...applications.map((application) => application.stop())]);
      proxy.close();
      await Promise.all([source.close(), ours.close()]);
      rmSync(home, { recursive: true, force: true });
    };
  }, 2 * SERVICE_START_MS);

  it("rehearses while they run, and cannot cut over from that", async () => {
    // The first are dead before the rehearsal. The others arrive with it, and end afterwards.
    revoked.push(await credentials("first"));
    await revoked[0]?.end();
    revoked.push(await credentials("second"));
    // Only this token combines a wildcard with its exception. Vault lacks the endpoints of SSH issuers.
    await there("sys/policies/acl/wide", { policy: 'path "ssh/*" { capabilities = ["update"] }' });
    await there("sys/policies/acl/but", { policy: 'path "ssh/config/*" { capabilities = ["deny"] }' });
    const { client_token: token } = (await there("auth/token/create", { policies: ["wide", "but"] })).auth;
    const startMs = performance.now();
    const { code, out, err } = await importComplete(source, ours);
    const seconds = Math.ceil(Math.max(LEASE.leastSeconds, (LEASE.rehearsals * (performance.now() - startMs)) / 1000));
    expect(code, out + err).toBe(2);
    expect(await command("cut-over")).toMatchObject({ code: 3, err: expect.stringContaining("Cut off its clients") });
    if (peer !== "OpenBao") expect(out).toContain("sys/policies/acl/wide/access: ssh/* also grants");
    await there("auth/token/revoke", { token });
    await revoked[1]?.end();

    forgottenLease = await there("database/creds/app", {}, "GET");
    await startAgent(seconds);
    await there("sys/leases/renew", { lease_id: forgottenLease.lease_id, increment: seconds });
    for (const application of applications) application.seconds = seconds;
    await allWork();
    await proxy.cutOff();
    // The users of PostgreSQL are valid a few seconds longer than their leases.
    oldExpiryMs = Date.now() + (seconds + 6) * 1000;
  });

  it("takes no lease while the old server answers unsealed", async () => {
    const script = exampleOf(GUIDE, { "https://old-vault:8200": `-delete -yes ${source.address}` });
    const environment = { VAULT_ADDR: ours.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" };
    await runScript(script, { environment, input: source.shares.slice(0, 2).join("\n") }).catch((error) => {
      throw new Error(error.stdout + error.stderr);
    });
    expect(await command("cut-over")).toMatchObject({ code: 3, err: expect.stringContaining("answers unsealed") });
    await expect(at(ours, "sys/leases/renew", { lease_id: poolLease.lease_id })).rejects.toThrow("cut-over");
  });

  it("keeps each application running past the old expiry of its lease", async () => {
    const environment = { VAULT_ADDR: ours.address, VAULT_TOKEN: "root", VAULT_REMOTE_TOKEN: "root" };
    const script = exampleOf(GUIDE, { "https://old-vault:8200": source.address }, 1);
    const input = source.shares.slice(0, 2).join("\n");
    expect(await runScript(script, { environment, input })).toContain("Switch the address");
    expect(await source.send("GET", "sys/seal-status")).toMatchObject({ sealed: true });
    proxy.switchTo(ours);
    await allWork();
    await until(() => Date.now() > oldExpiryMs, { timeoutMs: 3 * SERVICE_START_MS });
    await allWork();

    await at(ours, "kv/data/banner", { data: { text: "after" } });
    await until(() => fileOf("banner") === "after", { timeoutMs: SERVICE_START_MS });
    expect(["token", "database"].map(fileOf)).toEqual(agentFiles);
    const [user = "", password = ""] = fileOf("database").split(" ");
    expect(await postgres.query("SELECT 1", { user, password })).toEqual([1]);
  });

  it("has lost no acknowledged write", async () => {
    await Promise.all(applications.map((application) => application.stop()));
    expect(applications.flatMap(({ failures }) => failures)).toEqual([]);
    for (const name of acknowledged)
      expect((await at(ours, `kv/data/${name}`, {}, "GET")).data["data"]).toEqual({ name });
  });

  it("keeps dead what the old server had revoked", async () => {
    const pem = (await at(ours, "pki/cert/crl", {}, "GET")).data["certificate"] ?? "";
    const { entries } = readCrl(Buffer.from(pem.replace(/-----[A-Z0-9 ]{1,20}-----/g, ""), "base64"));
    const serials = revoked.map(({ serial }) => parseSerial(serial));
    expect(new Set(entries.map(({ serial }) => serial))).toEqual(new Set(serials));
    for (const { logins, token, lease, secret } of revoked) {
      await expect(call(place, token, "GET", "auth/token/lookup-self")).rejects.toThrow("403");
      for (const login of logins) await expect(at(ours, "auth/approle/login", login)).rejects.toThrow("invalid");
      await expect(at(ours, "sys/leases/lookup", { lease_id: lease.lease_id })).rejects.toThrow("400");
      await expect(at(ours, `kv/data/${secret}`, {}, "GET")).rejects.toThrow("404");
    }
  });

  it("removes the old server's database users when their leases end, and leaves no gap", async () => {
    await until(async () => !(await hasUser(forgottenLease)), { timeoutMs: SERVICE_START_MS });
    expect(await hasUser(poolLease)).toBe(true);
    await at(ours, "sys/leases/revoke", { lease_id: poolLease.lease_id, sync: true });
    expect(await hasUser(poolLease)).toBe(false);
    const { code, out } = await command("bridge status");
    expect(code, out).toBe(0);
  });
});
