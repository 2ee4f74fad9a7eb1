/**
 * `npm run long -- chaos:rollout`: ten instances of an HTTP application run under `strongroom run` behind HAProxy, with a role of
 * two PostgreSQL users. The role is rotated five times under load. The leader is killed during two rollouts, and an
 * instance in its turn during another. Then a value is written that the application cannot start with.
 *
 * Exit code 1 if a request fails, if fewer than eight instances are up at any time, or if the value takes down more than one.
 */
import { execFile } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { LocalCluster } from "@strongroom/cli";
import { CHILD_ENVIRONMENT, freePort, startService } from "@strongroom/network/testing";
import { asError, present } from "@strongroom/runtime";
import { until } from "@strongroom/runtime/testing";
import { PostgresClient } from "@strongroom/secrets/testing";
import { STRONGROOM } from "../../services/guarantees/server-process.ts";
import { mountDatabase } from "./database-users.ts";
import { ShopInstance } from "./shop-instance.ts";

const BASE_PORT = 24_960;
const INSTANCES = 10;
const LEAST_UP = 8;
const CLIENTS = 3;
const PAUSE_MS = { load: 30, count: 200 } as const;
/** How long a stopped rollout is watched. Several turns would fit into this time. */
const STOPPED_MS = 15_000;
const POLICY = `
path "secret/data/shop" { capabilities = ["read"] }
path "database/static-creds/shop" { capabilities = ["read"] }`;

interface Group {
  readonly state: string;
  readonly turns: readonly { readonly consumer: string; readonly state: string; readonly reason: string }[];
}

// Each instance and each service ends its processes when this one exits.
process.setMaxListeners(4 * INSTANCES);
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));
const service = await startService("postgres", (port) => new PostgresClient(() => port).query("SELECT 1"));
const postgres = new PostgresClient(() => service.port);
const folder = mkdtempSync(join(tmpdir(), "strongroom-rollout-"));
const directory = join(folder, "cluster");
const cluster = await LocalCluster.create({ directory, temporary: true, nodes: 3, basePort: BASE_PORT });
const stops: (() => Promise<unknown>)[] = [() => service.stop(), () => cluster.close()];
const instances: ShopInstance[] = [];
const violations: string[] = [];
const seen = { requests: 0, failures: [] as string[], leastUp: INSTANCES, leastInProxy: INSTANCES };
const end = new AbortController();
try {
  await cluster.up();
  const login = await prepare();
  const env = { ...environment(), PGHOST: "127.0.0.1", PGPORT: String(service.port), PGDATABASE: "postgres" };
  stops.push(() => Promise.all(instances.map((instance) => instance.stop())));
  while (instances.length < INSTANCES) {
    instances.push(new ShopInstance(`shop-${instances.length}`, await freePort(), { flags: login, env }));
  }
  await untilAllHave(`${await currentUser()} 10`);
  const port = await freePort();
  const allAreUp = async (): Promise<void> => {
    if ((await request(port)) < INSTANCES) throw new Error("HAProxy has not found all instances");
  };
  const proxy = await startService("haproxy", allAreUp, { "haproxy.cfg": proxyConfig(port) }, port);
  stops.push(() => proxy.stop());
  const watching = Promise.all([countInstances(), ...Array.from({ length: CLIENTS }, () => load(port))]);
  try {
    for (const fault of [undefined, killLeader, killInstance, killLeader, undefined]) await rotate(fault);
    await writeBadValue();
  } catch (error) {
    violations.push(asError(error).message);
  }
  end.abort();
  await watching;
  const { requests, failures, leastUp, leastInProxy } = seen;
  const refused = failures.filter((text) => text.includes("password")).length;
  say(`requests: ${requests} succeeded, ${failures.length} failed, ${refused} of them for a wrong password`);
  say(`fewest instances up: ${leastUp} when asked directly, ${leastInProxy} for HAProxy`);
  violations.push(...failures.slice(0, 5));
  if (Math.min(leastUp, leastInProxy) < LEAST_UP) violations.push(`fewer than ${LEAST_UP} instances were up`);
  for (const violation of violations) say(`FAILED: ${violation}`);
  if (violations.length > 0) for (const { name, log } of instances) say(`The log of ${name}:\n${log}`);
  process.exitCode = violations.length === 0 ? 0 : 1;
} finally {
  for (const stop of stops.reverse()) await stop();
  rmSync(folder, { recursive: true, force: true });
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

function environment(): NodeJS.ProcessEnv {
  const addresses = cluster.nodes.map((_, index) => cluster.connection(index).address.origin);
  return { ...CHILD_ENVIRONMENT, HOME: folder, VAULT_ADDR: addresses.join(), VAULT_CACERT: cluster.caCertificateFile };
}

async function ask<Data = Record<string, string>>(path: string, body?: object): Promise<Data> {
  const { status, text } = await cluster.request(
    await cluster.leader(),
    body === undefined ? { method: "GET", path } : { method: "POST", path, body: JSON.stringify(body) },
  );
  if (status >= 300) throw new Error(`${path}: ${status} ${text}`);
  return (JSON.parse(text || "{}") as { data: Data }).data;
}

/** Sets up the role, the settings and the login. Returns the flags of the login. */
async function prepare(): Promise<readonly string[]> {
  await mountDatabase({ cluster, postgres });
  for (const user of ["shop_a", "shop_b"]) await postgres.query(`CREATE USER ${user}`);
  const users = { username: "shop_a", alternate_username: "shop_b" };
  await ask("database/static-roles/shop", { db_name: "main", ...users, rotation_period: "24h" });
  await ask("secret/data/shop", { data: { PAGE_SIZE: "10" } });
  await ask("sys/policies/acl/shop", { policy: POLICY });
  await ask("sys/auth/approle", { type: "approle" });
  await ask("auth/approle/role/shop", { token_policies: "shop", token_ttl: "1h" });
  const file = join(folder, "secret-id");
  writeFileSync(file, `${(await ask("auth/approle/role/shop/secret-id", {}))["secret_id"]}`);
  const roleId = (await ask("auth/approle/role/shop/role-id"))["role_id"];
  return ["-method=approle", `-login=role_id=${roleId}`, `-login=secret_id=@${file}`];
}

/** HAProxy repeats a request that has got no response, but never one that the application has answered with an error. */
function proxyConfig(port: number): string {
  return `defaults
  mode http
  timeout connect 5s
  timeout client 30s
  timeout server 30s
  timeout check 10s
  retries 3
  retry-on conn-failure empty-response
  option redispatch 1
listen shop
  bind 127.0.0.1:${port}
  balance roundrobin
  option httpchk GET /health
  http-response set-header instances-up %[nbsrv(shop)]
${instances.map((each) => `  server ${each.name} 127.0.0.1:${each.port} check inter 500ms fall 1 rise 1\n`).join("")}`;
}

/** Returns the number of instances that HAProxy counts as up. */
async function request(port: number): Promise<number> {
  const response = await fetch(`http://127.0.0.1:${port}/`, { signal: AbortSignal.timeout(30_000) });
  const text = await response.text();
  if (!response.ok) throw new Error(`${response.status} ${text}`);
  return Number(response.headers.get("instances-up"));
}

async function load(port: number): Promise<void> {
  while (!end.signal.aborted) {
    try {
      const up = await request(port);
      seen.leastInProxy = Math.min(seen.leastInProxy, up);
      seen.requests += 1;
    } catch (error) {
      seen.failures.push(`${new Date().toISOString()} ${asError(error).message}`);
    }
    await sleep(PAUSE_MS.load);
  }
}

async function countInstances(): Promise<void> {
  while (!end.signal.aborted) {
    const down = await countWith(undefined);
    seen.leastUp = Math.min(seen.leastUp, INSTANCES - down);
    await sleep(PAUSE_MS.count);
  }
}

async function countWith(settings: string | undefined): Promise<number> {
  return (await Promise.all(instances.map((instance) => instance.settings()))).filter((has) => has === settings).length;
}

async function waitUntil(what: string, holds: () => Promise<boolean>): Promise<void> {
  const slowly = async (): Promise<boolean> => (await holds()) || sleep(PAUSE_MS.count, false);
  await until(slowly, { timeoutMs: 300_000, explain: () => what });
}

async function untilAllHave(settings: string): Promise<void> {
  await waitUntil(`all instances have ${settings}`, async () => (await countWith(settings)) === INSTANCES);
  await waitUntil("no instance has a turn", async () => (await group()).state === "idle");
}

async function currentUser(): Promise<string> {
  return `${(await ask("database/static-creds/shop"))["username"]}`;
}

async function group(): Promise<Group> {
  return present((await ask<{ groups: Group[] }>("sys/rollouts")).groups[0], "the instances have joined");
}

async function resume(): Promise<void> {
  const env = { ...environment(), VAULT_TOKEN: cluster.rootToken };
  await promisify(execFile)(process.execPath, [STRONGROOM, "rollout", "resume", "shop"], { env });
}

/** The fault comes when three instances have the new user. It returns a description of what it did. */
async function rotate(fault: ((settings: string) => Promise<string>) | undefined): Promise<void> {
  const startMs = performance.now();
  await ask("database/rotate-role/shop", {});
  const settings = `${await currentUser()} 10`;
  await waitUntil("three instances have switched", async () => (await countWith(settings)) >= 3);
  const happened = (await fault?.(settings)) ?? "no fault";
  await untilAllHave(settings);
  say(`rotation to ${settings.split(" ")[0]} in ${Math.round((performance.now() - startMs) / 1000)} s: ${happened}`);
}

async function killLeader(): Promise<string> {
  const leader = await cluster.leader();
  await cluster.kill(leader);
  await cluster.restart(leader);
  await cluster.openNode(leader);
  return "the leader was killed";
}

async function killInstance(settings: string): Promise<string> {
  const holder = async (): Promise<string | undefined> => (await group()).turns[0]?.consumer.split("/")[1];
  const earlier = await holder();
  let victim: ShopInstance | undefined;
  await waitUntil("the next turn has begun", async () => {
    const name = await holder();
    victim = instances.find((instance) => instance.name === name && name !== earlier);
    return victim !== undefined;
  });
  victim?.kill();
  const reason = await untilStopped();
  await waitUntil("the instance is back", async () => (await victim?.settings()) === settings);
  const switched = await countWith(settings);
  await sleep(STOPPED_MS);
  if ((await countWith(settings)) !== switched) violations.push("an instance has switched in a stopped rollout");
  await resume();
  return `${victim?.name} was killed, and the rollout stopped at ${switched} instances until it was resumed (${reason})`;
}

async function untilStopped(): Promise<string | undefined> {
  await waitUntil("the rollout has stopped", async () => (await group()).state === "stopped");
  return (await group()).turns[0]?.reason;
}

async function writeBadValue(): Promise<void> {
  const user = await currentUser();
  await ask("secret/data/shop", { data: { PAGE_SIZE: "ten" } });
  const reason = await untilStopped();
  await sleep(STOPPED_MS);
  const down = INSTANCES - (await countWith(`${user} 10`));
  if (down > 1) violations.push(`the bad value has taken down ${down} instances`);
  // The failed instance starts again with the last healthy version, and then waits like the others.
  await waitUntil("the failed instance is back", async () => (await countWith(`${user} 10`)) === INSTANCES);
  await ask("secret/data/shop", { data: { PAGE_SIZE: "20" } });
  await resume();
  await untilAllHave(`${user} 20`);
  say(`a bad value stopped the rollout (${reason}), and its instance came back; the corrected one reached all`);
}
