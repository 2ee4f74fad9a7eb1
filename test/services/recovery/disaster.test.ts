/** All three nodes are destroyed under load, and come back from the bucket as `docs/guides/operate/disaster.md` describes. */

import { readFileSync, writeFileSync } from "node:fs";
import { BucketStore, parseBackupName } from "@strongroom/backup";
import { SEAWEED_KEYS, seaweedIsReady } from "@strongroom/backup/testing";
import type { LocalCluster } from "@strongroom/cli";
import { Service } from "@strongroom/network/testing";
import { expect, it } from "vitest";
import { exampleOf } from "../docs/guide.ts";
import { destroy, joiningNodes } from "../joining-nodes.ts";
import { commandAt } from "../three-nodes.ts";

const ALL = [0, 1, 2];
const seaweed = new Service("seaweedfs", seaweedIsReady);
let cluster: LocalCluster;
joiningNodes(3, (created) => {
  cluster = created;
});

const endpoint = (): string => `http://127.0.0.1:${seaweed.port}`;
const location = () => ({
  storage_type: "aws-s3",
  path_prefix: "production",
  aws_s3_bucket: "backups",
  aws_s3_endpoint: endpoint(),
  aws_s3_force_path_style: true,
  aws_access_key_id: SEAWEED_KEYS.accessKey,
  aws_secret_access_key: SEAWEED_KEYS.secretKey,
});

async function backups(): Promise<readonly string[]> {
  const bucket = { ...SEAWEED_KEYS, bucket: "backups", endpoint: endpoint(), forcePathStyle: true };
  const files = await new BucketStore({ ...bucket, pathPrefix: "production" }).list("", AbortSignal.timeout(30_000));
  return files.map(({ name }) => name).sort();
}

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

const clusterId = (index: number) => commandAt(cluster, index, "status -field=cluster_id");
const logOf = (index: number): string => readFileSync(cluster.nodes[index]?.logFile ?? "", "utf8");

it("brings back all that the last backup held, and removes none of its files", async () => {
  await cluster.startNode(0);
  await cluster.initialize();
  await start([1, 2]);
  await cluster.waitForVoters(3);
  await cluster.mountKv();
  const schedule = JSON.stringify({ ...location(), interval: "2s", retain: 2 });
  const path = "sys/storage/raft/snapshot-auto/config/often";
  expect((await cluster.request(0, { method: "POST", path, body: schedule })).status).toBeLessThan(300);

  const acknowledged: { readonly name: string; readonly atMs: number }[] = [];
  const writers = ALL.map(async (index) => {
    for (let n = 0; cluster.nodes[index]?.pid !== undefined; n++) {
      const name = `${index}-${n}`;
      const request = { method: "PUT", path: `secret/data/${name}`, body: JSON.stringify({ data: { name } }) } as const;
      const answer = await cluster.request(index, request).catch(() => undefined);
      if (answer?.status === 200) acknowledged.push({ name, atMs: Date.now() });
    }
  });
  const heldByLastBackup = async () => {
    const takenMs = parseBackupName((await backups()).at(-1) ?? "")?.timeMs ?? 0;
    return acknowledged.filter(({ atMs }) => atMs < takenMs).map(({ name }) => name);
  };
  await expect.poll(async () => (await heldByLastBackup()).length).toBeGreaterThan(200);
  const oldId = await clusterId(0);
  await destroy(cluster, ALL);
  await Promise.all(writers);
  const [files, expected] = [await backups(), await heldByLastBackup()];

  for (const node of cluster.nodes) configureRestore(node);
  await start(ALL);
  await cluster.waitForVoters(3);
  expect(ALL.map((index) => logOf(index).includes("restored a backup"))).toEqual([true, false, false]);
  expect(await clusterId(2)).not.toBe(oldId);
  for (const [n, name] of expected.entries()) {
    const { json } = await cluster.request(n % 3, { method: "GET", path: `secret/data/${name}` });
    expect(json?.data?.["data"]).toEqual({ name });
  }

  await commandAt(cluster, 2, "operator raft hold release");
  await expect.poll(async () => (await backups()).length).toBeGreaterThanOrEqual(files.length + 2);
  expect(await backups()).toEqual(expect.arrayContaining([...files]));
}, 400_000);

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
