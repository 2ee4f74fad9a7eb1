/**
 * `npm run long -- chaos:move [--applications N]`: moves running applications from OpenBao to a cluster of three nodes, one after
 * another and by the steps of docs/guides/operate/bridge.md. Exit code 1 if a request of an application fails.
 */
import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { run } from "@strongroom/cli/testing";
import { HttpClient } from "@strongroom/network/http";
import { startService } from "@strongroom/network/testing";
import { PostgresClient } from "@strongroom/secrets/testing";
import { createCluster } from "../../services/local-cluster.ts";
import { bridgeToken, startOldBao } from "../../services/transfer/old-bao.ts";
import { type Envelope, MovingApplication, ROUNDS_PER_LOGIN, type Server } from "./moving-application.ts";

const BASE_PORT = 24_760;
const NODES = 3;
const REQUEST_LIMIT_MS = 30_000;
const BRIDGED = "auth/approle/ auth/userpass/ transit/";
const CREATION = `CREATE USER "{{name}}" PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'`;

const { values } = parseArgs({ options: { applications: { type: "string", default: "20" } } });
const http = new HttpClient();
const home = mkdtempSync(join(tmpdir(), "strongroom-move-"));
await using cleanup = new AsyncDisposableStack();
cleanup.defer(() => rmSync(home, { recursive: true, force: true }));
const service = cleanup.adopt(
  await startService("postgres", (port) => new PostgresClient(() => port).query("SELECT 1")),
  (each) => each.stop(),
);
const postgres = new PostgresClient(() => service.port);
const old = cleanup.adopt(await startOldBao(home), ({ server }) => server.close());
const cluster = cleanup.adopt(
  await createCluster({ directory: join(home, "cluster"), nodes: NODES, basePort: BASE_PORT }),
  (each) => each.close(),
);
await cluster.up();
const oldAddress = `https://127.0.0.1:${old.port}`;
const remote = `-remote-ca-cert=${old.caFile} ${oldAddress}`;
const there = (path: string, body: Readonly<Record<string, unknown>> = {}) => old.server.ask("POST", path, body);
const startedMs = performance.now();

await postgres.query("CREATE ROLE admin SUPERUSER LOGIN PASSWORD 'first'");
for (const type of ["approle", "userpass"]) await there(`sys/auth/${type}`, { type });
for (const type of ["transit", "database"]) await there(`sys/mounts/${type}`, { type });
const login = { connection_url: postgres.url, username: "admin", password: "first" };
await there("database/config/main", { plugin_name: "postgresql-database-plugin", allowed_roles: "*", ...login });
const applications: MovingApplication[] = [];
for (let index = 0; index < Number(values.applications); index++) applications.push(await deploy(index));
const stop = new AbortController();
const running = Promise.all(applications.map((each) => each.run(stop.signal)));
try {
  await Promise.all(applications.map((each) => each.rounds(5)));
  await move();
} finally {
  stop.abort();
  await running;
  const failures = applications.flatMap((each) => each.failures);
  for (const failure of failures.slice(0, 20)) say(`FAILED: ${failure}`);
  say(
    `${applications.reduce((sum, each) => sum + each.requests, 0)} requests of ${applications.length} applications, ${failures.length} failed`,
  );
  process.exitCode = failures.length === 0 ? 0 : 1;
}

async function move(): Promise<void> {
  await command(`import -keep-ids ${remote}`, [0, 2]);
  await command("write database/config/main password=first");
  const token = await bridgeToken(old.server, await command(`bridge open -plan ${remote} ${BRIDGED}`));
  await command(`bridge open -until=1d ${remote} ${BRIDGED}`, [0], { VAULT_BRIDGE_TOKEN: token });
  say("imported, and opened the bridge");
  for (const [index, application] of applications.entries()) {
    const { name } = application;
    application.writes = false;
    await application.rounds(0);
    await command(`import -replace -delete -only=${name}/ ${remote}`);
    application.server = serverAt(cluster.nodes[index % NODES]?.apiAddress ?? "", cluster.caCertificateFile);
    await application.rounds(1);
    application.writes = true;
    await command(`cut-over -only=${name}/`);
    await there(`sys/leases/revoke-prefix/database/creds/${name}`);
    say(`moved ${name}`);
  }
  for (const application of applications) {
    while (!application.isRewrapped && application.failures.length === 0) await application.rounds(1);
    await command(`write transit/keys/${application.name}/config min_decryption_version=2`);
  }
  process.stdout.write(await command("bridge status"));
  await command("bridge close");
  await old.server.close();
  say("closed the bridge, and stopped the old server");
  await Promise.all(applications.map((each) => each.rounds(ROUNDS_PER_LOGIN + 1)));
}

/** Gives an application its mount, key, roles and credentials at the old server. */
async function deploy(index: number): Promise<MovingApplication> {
  const name = `app-${index + 1}`;
  const singleUse = index % 4 === 3;
  const paths = [
    `${name}/data/*`,
    `transit/+/${name}`,
    `database/creds/${name}`,
    `auth/approle/role/${name}/secret-id`,
  ];
  const policy = paths.map((path) => `path "${path}" { capabilities = ["create", "read", "update"] }`).join("\n");
  const password = randomUUID();
  await there(`sys/policies/acl/${name}`, { policy });
  await there(`sys/mounts/${name}`, { type: "kv", options: { version: "2" } });
  await there(`transit/keys/${name}`);
  await there(`database/roles/${name}`, { db_name: "main", creation_statements: CREATION, default_ttl: "1h" });
  await there(`auth/userpass/users/${name}`, { password, token_policies: name });
  await there(`auth/approle/role/${name}`, { token_policies: name, secret_id_num_uses: singleUse ? 1 : 0 });
  const { role_id: roleId = "" } = await old.server.ask("GET", `auth/approle/role/${name}/role-id`);
  const { secret_id: secretId = "" } = await there(`auth/approle/role/${name}/secret-id`);
  const credentials = { roleId, secretId, password, singleUse };
  return new MovingApplication(name, { server: serverAt(oldAddress, old.caFile), credentials, postgres });
}

function serverAt(address: string, caFile: string): Server {
  const tls = { ca: readFileSync(caFile, "utf8") };
  return async (method, path, token, body) => {
    const response = await http.send({
      method,
      url: `${address}/v1/${path}`,
      headers: token === "" ? {} : { "x-vault-token": token },
      body: body && JSON.stringify(body),
      tls,
      signal: AbortSignal.timeout(REQUEST_LIMIT_MS),
    });
    const text = Buffer.from(response.body).toString();
    if (response.status !== 200) throw new Error(`${address} ${path}: ${response.status} ${text}`);
    return JSON.parse(text) as Envelope;
  };
}

/** `codes` are the exit codes that let the move go on. The first import sees secrets that are still changing. */
async function command(line: string, codes = [0], more: Readonly<Record<string, string>> = {}): Promise<string> {
  const environment = {
    VAULT_ADDR: cluster.nodes[0]?.apiAddress ?? "",
    VAULT_CACERT: cluster.caCertificateFile,
    VAULT_TOKEN: cluster.rootToken,
    VAULT_REMOTE_TOKEN: "root",
    ...more,
  };
  const { code, out, err } = await run(line.split(" "), { environment });
  assert.ok(codes.includes(code), `strongroom ${line} ended with ${code}\n${out}${err}`);
  return out;
}

function say(text: string): void {
  process.stdout.write(`${((performance.now() - startedMs) / 1000).toFixed(0).padStart(4)} s  ${text}\n`);
}
