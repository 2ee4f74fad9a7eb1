/** Shows that a healthy cluster under load has no condition and no alert. The rules keep their `for` times. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ServerApi } from "@strongroom/cli";
import { type ConditionReport, present } from "@strongroom/runtime";
import { OnCall } from "./drill.ts";
import { THREE_NODES } from "./plans.ts";
import { Site, type SitePlan } from "./site.ts";

const PLAN: SitePlan = { ...THREE_NODES, storage: {} };
const REQUEST_EVERY_MS = 100;
const LOOK_EVERY_MS = 2_000;
const KEYS = 50;

/** Returns what was wrong at any time. */
export async function stayHealthy(minutes: number, print: (line: string) => void): Promise<readonly string[]> {
  const faults = new Set<string>();
  await Site.during(PLAN, { isHurried: false }, async (site) => {
    await setUp(site);
    const { cluster } = site;
    const nodes = cluster.nodes.map(({ index }) => new ServerApi({ ...cluster.connection(index), keepAlive: true }));
    await new OnCall(site).until("the first checks and scrapes", async () => {
      const answered = await site.prometheus.select("strongroom:up == 1");
      return answered.length === 2 * PLAN.nodes && (await look(site, nodes)).length === 0;
    });
    print(`three nodes serve; watching them for ${minutes} minutes`);
    const endMs = performance.now() + minutes * 60_000;
    const note = (fault: string): void => {
      if (!faults.has(fault)) print(`${new Date().toISOString()}  ${fault}`);
      faults.add(fault);
    };
    const repeat = async (everyMs: number, step: (n: number) => Promise<unknown>): Promise<number> => {
      let n = 0;
      for (; performance.now() < endMs; n++)
        await Promise.all([sleep(everyMs), step(n).catch((error) => note(String(error)))]);
      return n;
    };
    const [requests, looks] = await Promise.all([
      repeat(REQUEST_EVERY_MS, (n) => request(nodes, n)),
      repeat(LOOK_EVERY_MS, async () => (await look(site, nodes)).forEach(note)),
    ]);
    print(`${requests} requests, and ${looks} looks at the conditions of each node and at the alerts`);
  });
  return [...faults];
}

/** Starts work of the kinds that conditions report on. */
async function setUp(site: Site): Promise<void> {
  const trail = join(site.directory, "trail");
  mkdirSync(trail);
  await site.write("sys/audit/trail", { type: "file", options: { file_path: join(trail, "audit.log") } });
  const schedule = {
    interval: "1m",
    log_window: "3m",
    storage_type: "local",
    path_prefix: join(site.directory, "backups"),
  };
  await site.write("sys/storage/raft/snapshot-auto/config/often", schedule);
  for (let key = 0; key < KEYS; key++) await site.write(`secret/data/${key}`, { data: { password: "first" } });
  await site.write("secret/rotation/0", { period: "20s", key: "password" });
  for (const type of ["pki", "transit"]) await site.write(`sys/mounts/${type}`, { type });
  await site.write("transit/keys/app");
  await site.write("pki/root/generate/internal", { common_name: "Drill", key_type: "ec", ttl: "87600h" });
  await site.write("pki/roles/web", { allow_any_name: true, key_type: "ec", generate_lease: true, ttl: "30s" });
  await site.write("sys/auth/approle", { type: "approle" });
  await site.write("auth/approle/role/web", { role_id: "web", token_ttl: "30s" });
  await site.write("auth/approle/role/web/custom-secret-id", { secret_id: "drill" });
}

/** Half of the requests read. The others write, encrypt, log in or issue, and their leases expire meanwhile. */
async function request(nodes: readonly ServerApi[], n: number): Promise<void> {
  const secret = `secret/data/${1 + (n % (KEYS - 1))}`;
  const writes: readonly (readonly [string, object])[] = [
    [secret, { data: { password: String(n) } }],
    [secret, { data: { password: String(n) } }],
    ["transit/encrypt/app", { plaintext: "YQ==" }],
    ["auth/approle/login", { role_id: "web", secret_id: "drill" }],
    ["pki/issue/web", { common_name: "www.example.com" }],
  ];
  const [path = secret, body] = writes[n % (2 * writes.length)] ?? [];
  const call = body
    ? ({ method: "PUT", path, body: JSON.stringify(body) } as const)
    : ({ method: "GET", path } as const);
  const { status, text } = await present(nodes[n % nodes.length], "there are nodes").send(call);
  if (status !== 200) throw new Error(`a request has failed with ${status}: ${text}`);
}

/** Returns the conditions, the alerts that fire, and the failed scrapes. */
async function look({ prometheus }: Site, nodes: readonly ServerApi[]): Promise<string[]> {
  const found = (await prometheus.firing()).map((labels) => `alert ${JSON.stringify(labels)}`);
  for (const [index, node] of nodes.entries()) {
    const { json } = await node.send({ method: "GET", path: "sys/conditions" });
    const { verdict, conditions = [] } = (json?.data ?? {}) as Partial<ConditionReport>;
    if (verdict?.answer !== "yes")
      found.push(`node-${index} has ${JSON.stringify(conditions.length > 0 ? conditions : json)}`);
  }
  return [...found, ...(await prometheus.scrapeErrors())];
}
