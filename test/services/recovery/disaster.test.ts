/**
 * Three nodes are lost under load, and come back from the bucket as `docs/guides/operate/disaster.md` describes. A mistake and
 * another loss follow. The tests share the cluster and run in order.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { seaweedIsReady } from "@strongroom/backup/testing";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { Service } from "@strongroom/network/testing";
import { afterAll, beforeAll, expect, it } from "vitest";
import { StoreProxy } from "../../support/store-proxy.ts";
import { exampleOf } from "../docs/guide.ts";
import { destroy, joiningNodes } from "../joining-nodes.ts";
import { configure } from "../local-cluster.ts";
import { commandAt, environmentAt } from "../three-nodes.ts";

const ALL = [0, 1, 2];
const AUTO = "sys/storage/raft/snapshot-auto";
const WAIT = { timeout: 150_000, interval: 500 };
const seaweed = new Service("seaweedfs", seaweedIsReady);
let cluster: LocalCluster;
/** The configuration of the first node before it got that of the guide. */
let plainConfig: string;
joiningNodes(3, (created) => {
  cluster = created;
  plainConfig = readFileSync(cluster.nodes[0]?.configFile ?? "", "utf8");
});

const proxy = new StoreProxy(() => seaweed.port);
const location = () => proxy.location("production");
beforeAll(() => proxy.listen());
afterAll(() => proxy.close());

async function start(indices: readonly number[]): Promise<void> {
  await Promise.all(indices.map((index) => cluster.startNode(index)));
  for (const index of indices) await cluster.waitUntilServing(index);
}

/** Replaces a node's storage by that of the guide. */
function configureRestore({ id, dataDir, configFile }: LocalCluster["nodes"][number]): void {
  // HCL has the values of JSON, with = in place of the colon.
  const keysOf = (object: object): string =>
    Object.entries(object)
      .map(([key, value]) => `${key} = ${JSON.stringify(value).replaceAll('":', '" = ')}\n`)
      .join("");
  const { storage_type: _type, path_prefix: _prefix, ...bucket } = location();
  const { storage: _earlier, ...others } = JSON.parse(readFileSync(configFile, "utf8"));
  const members = cluster.nodes.map((node) => [
    `"https://${node.id}.example.com:8200"`,
    `"${node.apiAddress}", leader_ca_cert_file = "${cluster.caCertificateFile}"`,
  ]);
  const storage = exampleOf(
    "operate/disaster.md",
    {
      '"/var/lib/strongroom"': `"${dataDir}", node_id = "${id}"`,
      'aws_s3_bucket = "strongroom-backups"': keysOf(bucket),
      ...Object.fromEntries(members),
    },
    1,
  );
  writeFileSync(configFile, storage + keysOf(others));
}

async function restoreAlone(settings: object = {}): Promise<void> {
  writeFileSync(cluster.nodes[0]?.configFile ?? "", plainConfig);
  configure(cluster, 0, { retry_join: [], restore: { ...location(), ...settings } });
  await start([0]);
}

const command = (line: string, index = 0) => commandAt(cluster, index, line);
const attempt = (line: string) => run(line.split(" "), { environment: environmentAt(cluster, 0) });
const clusterId = (index: number) => command("status -field=cluster_id", index);
const logOf = (index: number): string => readFileSync(cluster.nodes[index]?.logFile ?? "", "utf8");
const password = () => command("kv get -field=password secret/db");

/** Resolves when the bucket has all that was written before the call. */
async function untilArchived(): Promise<void> {
  const nowMs = Date.now();
  await command("kv put secret/tick at=now");
  const endMs = async () => {
    const { json } = await cluster.request(0, { method: "GET", path: `${AUTO}/backups/main` });
    const windows = (json?.data?.["windows"] ?? []) as readonly { readonly to: string }[];
    return Math.max(...windows.map(({ to }) => Date.parse(to)));
  };
  await expect.poll(endMs, WAIT).toBeGreaterThanOrEqual(nowMs);
}

/** Lets a user of this cluster read the password, and waits until each member has archived its audit records. */
async function readAsAna(): Promise<void> {
  const policy = JSON.stringify({ policy: 'path "secret/*" { capabilities = ["read"] }' });
  await cluster.request(0, { method: "PUT", path: "sys/policies/acl/staff", body: policy });
  await command("auth enable userpass");
  await command("write auth/userpass/users/ana password=pw token_policies=staff");
  const token = await command("write -field=token auth/userpass/login/ana password=pw");
  expect((await cluster.request(2, { method: "GET", path: "secret/data/db", token })).status).toBe(200);
  const members = new Set<string>();
  proxy.fault = ({ method, url = "" }) => {
    const series = /audit-[^/]+\/([^-]+)-.*\.mark/.exec(url)?.[1];
    if (method === "PUT" && series !== undefined) members.add(series);
    return undefined;
  };
  await expect.poll(() => members.size, WAIT).toBe(ALL.length);
}

it("brings back three nodes that were lost under load, and releases them once the old log is silent", async () => {
  await cluster.startNode(0);
  await cluster.initialize();
  await start([1, 2]);
  await cluster.waitForVoters(3);
  await cluster.mountKv();
  const body = JSON.stringify({ ...location(), interval: "1h", log_window: "24h" });
  expect((await cluster.request(0, { method: "POST", path: `${AUTO}/config/main`, body })).status).toBeLessThan(300);
  await command("kv put secret/db password=first");
  await readAsAna();

  const acknowledged: string[] = [];
  const writers = ALL.map(async (index) => {
    for (let n = 0; cluster.nodes[index]?.pid !== undefined; n++) {
      const name = `${index}-${n}`;
      const request = { method: "PUT", path: `secret/data/${name}`, body: JSON.stringify({ data: { name } }) } as const;
      const answer = await cluster.request(index, request).catch(() => undefined);
      if (answer?.status === 200) acknowledged.push(name);
      await sleep(200);
    }
  });
  await expect.poll(() => acknowledged.length, WAIT).toBeGreaterThan(60);
  const [expected, oldId] = [[...acknowledged], await clusterId(0)];
  await untilArchived();
  await destroy(cluster, ALL);
  await Promise.all(writers);

  for (const node of cluster.nodes) configureRestore(node);
  await start(ALL);
  await cluster.waitForVoters(3);
  expect(ALL.map((index) => logOf(index).includes("restored a backup"))).toEqual([true, false, false]);
  expect(await clusterId(2)).not.toBe(oldId);
  for (const [n, name] of expected.entries()) {
    const { json } = await cluster.request(n % 3, { method: "GET", path: `secret/data/${name}` });
    expect(json?.data?.["data"]).toEqual({ name });
  }
  expect(await command("operator raft hold status -field=held", 1)).toBe("true");
  await command("operator raft hold release", 2);
}, 600_000);

it("does not restore again when the first node loses its disk while the others run", async () => {
  const id = await clusterId(1);
  await destroy(cluster, [0]);
  await expect
    .poll(() => commandAt(cluster, 1, "operator raft remove-peer node-0").catch(() => undefined))
    .toBeDefined();
  await start([0]);
  expect(logOf(0)).toContain("not restoring: the cluster exists");
  expect(await clusterId(0)).toBe(id);
}, 400_000);

it("undoes a mistake of the restored cluster", async () => {
  await command("kv put secret/db password=second");
  await sleep(100);
  const until = new Date().toISOString();
  await sleep(100);
  await command("kv put secret/db password=mistake");
  await command("kv put secret/mistake made=yes");
  await untilArchived();
  await destroy(cluster, ALL);
  await restoreAlone({ until });
  expect(await password()).toBe("second");
  await command("kv put secret/held during=hold");
  await command("operator raft hold release -force");
}, 600_000);

it("comes back once more without the mistake, and finds the readers of the first cluster", async () => {
  await command("kv put secret/db password=third");
  await untilArchived();
  await destroy(cluster, [0]);
  await restoreAlone();
  expect([await password(), await command("kv get -field=during secret/held")]).toEqual(["third", "hold"]);
  expect((await attempt("kv get secret/mistake")).code).toBe(2);
  const search = JSON.parse((await attempt("audit search -format=json -path=secret/db -operation=read")).out);
  expect((search.data ?? search).requests).toContainEqual(expect.objectContaining({ client: "userpass-ana" }));
}, 600_000);
