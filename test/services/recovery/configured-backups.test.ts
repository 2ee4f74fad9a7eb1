/** The `backups` block of a real server, with a bucket in SeaweedFS. The tests share the node and run in order. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { SEAWEED_KEYS, seaweedIsReady } from "@strongroom/backup/testing";
import type { LocalCluster } from "@strongroom/cli";
import { Service } from "@strongroom/network/testing";
import { expect, it } from "vitest";
import { destroy, joiningNodes } from "../joining-nodes.ts";
import { configure } from "../local-cluster.ts";
import { commandAt } from "../three-nodes.ts";

const AUTO = "sys/storage/raft/snapshot-auto";
const WAIT = { timeout: 90_000, interval: 250 };
const seaweed = new Service("seaweedfs", seaweedIsReady);
let cluster: LocalCluster;
let credentials = "";
joiningNodes(1, (created, directory) => {
  [cluster, credentials] = [created, join(directory, "credentials")];
  mkdirSync(credentials);
});

const command = (line: string) => commandAt(cluster, 0, line);
const read = async (path: string) => (await cluster.request(0, { method: "GET", path })).json?.data;

function mountKey(id: string): void {
  writeFileSync(join(credentials, "AWS_ACCESS_KEY_ID"), `${id}\n`);
  writeFileSync(join(credentials, "AWS_SECRET_ACCESS_KEY"), SEAWEED_KEYS.secretKey);
}

async function restartEmpty(storage: object, others: object = {}): Promise<void> {
  await destroy(cluster, [0]);
  configure(cluster, 0, storage, others);
  await cluster.startNode(0);
}

it("keeps the schedule main, with the present credentials", async () => {
  const backups = {
    aws_s3_bucket: "backups",
    path_prefix: "configured",
    aws_s3_endpoint: `http://127.0.0.1:${seaweed.port}`,
    aws_s3_force_path_style: true,
    credentials_directory: credentials,
  };
  mountKey(SEAWEED_KEYS.accessKey);
  await restartEmpty({}, { backups });
  await cluster.initialize();
  await cluster.waitUntilServing(0);
  await cluster.mountKv();
  await expect.poll(() => read(`${AUTO}/config/main`), WAIT).toMatchObject({ retain: 48, log_window: 86_400 });
  for (const id of ["rotated", SEAWEED_KEYS.accessKey]) {
    mountKey(id);
    await expect.poll(() => read(`${AUTO}/config/main`), WAIT).toMatchObject({ aws_access_key_id: id });
  }
  for (const method of ["PUT", "DELETE"] as const) {
    const { status, text } = await cluster.request(0, { method, path: `${AUTO}/config/main`, body: '{"retain":1}' });
    expect([status, text]).toEqual([400, expect.stringContaining("follows the backups block")]);
  }
  await command("kv put secret/app password=kept");
  await command("operator raft snapshot take");
}, 300_000);

it("creates no cluster beside those backups, nor while it cannot see the store", async () => {
  await restartEmpty({});
  await expect(cluster.initialize()).rejects.toThrow("configured/ has the backups of an earlier cluster");
  mountKey("");
  await expect(cluster.initialize()).rejects.toThrow(/no cluster is created before .* needs the files/);
  mountKey(SEAWEED_KEYS.accessKey);
}, 300_000);

it("restores from the same block", async () => {
  await cluster.kill(0);
  configure(cluster, 0, { restore: { from_backups: true } });
  await cluster.startNode(0);
  await cluster.waitUntilServing(0);
  expect(await command("kv get -field=password secret/app")).toBe("kept");
}, 300_000);

it("begins anew with the time that the refusal names", async () => {
  await restartEmpty({ restore: undefined });
  const refusal = await cluster.initialize().catch(String);
  await restartEmpty({}, { begin_anew: /begin_anew = "(.*)"/.exec(refusal ?? "")?.[1] });
  await expect(cluster.initialize()).resolves.toBeUndefined();
}, 300_000);
