/**
 * `npm run long -- chaos:rotation [--minutes N]`: an agent keeps nginx's certificate of 30 s and two PostgreSQL logins current,
 * with tokens of at most a minute, while the leader is killed again and again. Exit code 1 after a failed request or
 * query, if something was not rotated, or if a user is left in the database.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { TLSSocket } from "node:tls";
import { parseArgs } from "node:util";
import { LocalCluster } from "@strongroom/cli";
import { HttpClient } from "@strongroom/network/http";
import { freePort, startProgram, startService } from "@strongroom/network/testing";
import { asError } from "@strongroom/runtime";
import { PostgresClient } from "@strongroom/secrets/testing";
import { AgentProcess, template } from "../../services/delivery/agent-process.ts";
import { mountDatabase } from "./database-users.ts";

const BASE_PORT = 24_900;
const SERVICES = resolve(import.meta.dirname, "../../programs");
const CLIENTS = 2;
const PAUSE_MS = { load: 20, kill: 15_000 } as const;
/** Longer than the last token lives, and than the cluster takes to undo a creation whose node has died. */
const SETTLE_MS = 240_000;
const POLICY = `
path "pki/issue/web" { capabilities = ["update"] }
path "database/creds/reader" { capabilities = ["read"] }
path "database/static-creds/app" { capabilities = ["read"] }`;

interface Tally {
  readonly name: string;
  done: number;
  readonly failures: string[];
  /** The certificates or logins that have been used. */
  readonly credentials: Set<string>;
}

const { values } = parseArgs({ options: { minutes: { type: "string", default: "5" } } });
const minutes = Number(values.minutes);
if (!(minutes >= 1)) throw new Error("--minutes is at least 1");
const service = await startService("postgres", (port) => new PostgresClient(() => port).query("SELECT 1"));
const postgres = new PostgresClient(() => service.port);
const folder = mkdtempSync(join(tmpdir(), "strongroom-rotation-"));
const cluster = await LocalCluster.create({
  directory: join(folder, "cluster"),
  temporary: true,
  nodes: 3,
  basePort: BASE_PORT,
});
const stops: (() => Promise<unknown>)[] = [() => service.stop(), () => cluster.close()];
try {
  await cluster.up();
  const ca = await prepare();
  const port = await freePort();
  const http = new HttpClient({ keepsConnections: false });
  const get = async (): Promise<string> => {
    const signal = AbortSignal.timeout(10_000);
    const response = await http.open({
      method: "GET",
      url: `https://127.0.0.1:${port}/`,
      tls: { ca },
      usesProxy: false,
      signal,
    });
    const { serialNumber } = (response.socket as TLSSocket).getPeerCertificate();
    await response.toArray();
    if (response.statusCode !== 200) throw new Error(`nginx answered ${response.statusCode}`);
    return serialNumber;
  };
  const agent = new AgentProcess(folder, agentConfig());
  stops.push(() => agent.stop());
  await agent.ready();
  stops.push(await startProgram([join(SERVICES, "nginx.sh"), folder, String(port)], get));
  const query = async (file: string): Promise<string> => {
    const login = agent.read(file);
    const [user = "", password = ""] = login.split(" ");
    await postgres.query("SELECT 1", { user, password });
    return login;
  };
  const end = AbortSignal.timeout(minutes * 60_000);
  const [kills, ...tallies] = await Promise.all([
    killLeaders(end),
    load("nginx", get, end),
    load("dynamic user", () => query("dynamic"), end),
    load("static role", () => query("static"), end),
  ]);
  await agent.stop();
  const settling = AbortSignal.timeout(SETTLE_MS);
  while (!settling.aborted && (await postgres.users()).length > 0) await sleep(1000);
  const left = await postgres.users();
  const logins = agent.log.split("authentication successful").length - 1;
  const lines = tallies.flatMap(({ name, done, failures, credentials }) => [
    `${name}: ${done} succeeded with ${credentials.size} credentials, ${failures.length} failed`,
    ...failures.slice(0, 5).map((failure) => `  ${failure}`),
  ]);
  process.stdout.write(
    `${minutes} min, ${kills} leaders killed, ${logins} logins\n${lines.join("\n")}\nusers left behind: ${left.join(", ") || "none"}\n`,
  );
  const passed =
    left.length === 0 && tallies.every(({ failures, credentials }) => failures.length === 0 && credentials.size > 1);
  if (!passed) process.stdout.write(`The agent's log:\n${agent.log}`);
  process.exitCode = passed ? 0 : 1;
} finally {
  for (const stop of stops.reverse()) await stop();
  rmSync(folder, { recursive: true, force: true });
}

async function ask(path: string, body?: object): Promise<Record<string, string>> {
  const { status, text } = await cluster.request(
    0,
    body === undefined ? { method: "GET", path } : { method: "POST", path, body: JSON.stringify(body) },
  );
  if (status >= 300) throw new Error(`${path}: ${status} ${text}`);
  return text === "" ? {} : (JSON.parse(text) as { data: Record<string, string> }).data;
}

/** Sets up the engines and the agent's login. Returns the certificate of the CA. */
async function prepare(): Promise<string> {
  await mountDatabase({ cluster, postgres });
  for (const user of ["app_a", "app_b"]) await postgres.query(`CREATE USER ${user}`);
  await ask("database/static-roles/app", {
    db_name: "main",
    username: "app_a",
    alternate_username: "app_b",
    rotation_period: "30s",
  });
  await ask("sys/mounts/pki", { type: "pki" });
  const { certificate = "" } = await ask("pki/root/generate/internal", { common_name: "root", key_type: "ec" });
  await ask("pki/roles/web", { allow_any_name: true, key_type: "ec", ttl: "30s" });
  await ask("sys/policies/acl/app", { policy: POLICY });
  await ask("sys/auth/approle", { type: "approle" });
  await ask("auth/approle/role/app", { token_policies: "app", token_ttl: "30s", token_max_ttl: "60s" });
  writeFileSync(join(folder, "role-id"), `${(await ask("auth/approle/role/app/role-id"))["role_id"]}`);
  writeFileSync(join(folder, "secret-id"), `${(await ask("auth/approle/role/app/secret-id", {}))["secret_id"]}`);
  return certificate;
}

function agentConfig(): string {
  const pki = (part: string): string =>
    `{{ with pkiCert "pki/issue/web" "common_name=web" "ip_sans=127.0.0.1" }}{{ .${part} }}{{ end }}`;
  const login = (path: string): string =>
    `{{ with secret "${path}" }}{{ .Data.username }} {{ .Data.password }}{{ end }}`;
  const reload = 'signal { pid_file = "nginx.pid" }';
  const addresses = cluster.nodes.map((_, index) => cluster.connection(index).address.origin);
  return `vault { addresses = ${JSON.stringify(addresses)}, ca_cert = "${cluster.caCertificateFile}" }
auto_auth { method "approle" { config = { role_id_file_path = "role-id", secret_id_file_path = "secret-id" } } }
${template("tls.crt", pki("Cert"), reload)}${template("tls.key", pki("Key"), reload)}
${template("dynamic", login("database/creds/reader"))}${template("static", login("database/static-creds/app"))}`;
}

/** Repeats `attempt`, which returns the credential that it used. A failed attempt is counted, never retried. */
async function load(name: string, attempt: () => Promise<string>, end: AbortSignal): Promise<Tally> {
  const tally: Tally = { name, done: 0, failures: [], credentials: new Set() };
  const client = async (): Promise<void> => {
    while (!end.aborted) {
      try {
        tally.credentials.add(await attempt());
        tally.done += 1;
      } catch (error) {
        tally.failures.push(`${new Date().toISOString()} ${asError(error).message}`);
      }
      await sleep(PAUSE_MS.load);
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  return tally;
}

async function killLeaders(end: AbortSignal): Promise<number> {
  let kills = 0;
  while (await sleep(PAUSE_MS.kill, true, { signal: end }).catch(() => false)) {
    const leader = await cluster.leader();
    await cluster.kill(leader);
    kills += 1;
    await cluster.restart(leader);
    await cluster.openNode(leader);
  }
  return kills;
}
