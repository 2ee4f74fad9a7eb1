/** Scheduled backups of three processes, to a folder and to SeaweedFS. The tests share the cluster and run in order. */

import { execFile, execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import {
  chownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { createServer, request as httpRequest, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { BucketStore, parseBackupName } from "@strongroom/backup";
import { SEAWEED_KEYS, seaweedBucket, seaweedIsReady } from "@strongroom/backup/testing";
import type { LocalCluster } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { Service } from "@strongroom/network/testing";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { exampleOf, runScript } from "../docs/guide.ts";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";
import { commandAt, environmentAt, threeNodes } from "../three-nodes.ts";

const AUTO = "sys/storage/raft/snapshot-auto";
const NOBODY = 65_534;
const WAIT = { timeout: 90_000, interval: 100 };
const NEVER = new AbortController().signal;
const folder = mkdtempSync(join(tmpdir(), "strongroom-backups-"));
const copyPort = portBlock({ nodes: 1 });
const seaweed = new Service("seaweedfs", seaweedIsReady);
let cluster: LocalCluster;
let follower = 0;

vi.stubEnv("AWS_ACCESS_KEY_ID", SEAWEED_KEYS.accessKey).stubEnv("AWS_SECRET_ACCESS_KEY", SEAWEED_KEYS.secretKey);
vi.stubEnv("AWS_PROFILE", undefined).stubEnv("AWS_EC2_METADATA_DISABLED", "true");
threeNodes(async (up) => {
  cluster = up;
  follower = ((await up.leader()) + 1) % 3;
});

/** The way to SeaweedFS. It can cut or deny a request, hold it until the test releases it, or cut a download short. */
let fault: (request: IncomingMessage) => "away" | "denied" | "short" | Promise<void> | undefined = () => undefined;
const seen: IncomingMessage[] = [];
const proxy = createServer((request, response) => {
  seen.push(request);
  const effect = fault(request);
  if (effect === "away") return void response.destroy();
  if (effect === "denied") return void response.writeHead(403).end();
  const { method, url: path, headers } = request;
  const forward = (): void => {
    const sent = httpRequest({ host: "127.0.0.1", port: seaweed.port, method, path, headers }, (answer) => {
      if (effect === "short") return void answer.once("data", (chunk) => response.end(chunk.subarray(0, 100))).resume();
      answer.pipe(response.writeHead(answer.statusCode ?? 500, answer.headers));
    });
    request.pipe(sent.on("error", () => response.destroy()));
  };
  void Promise.resolve(effect).then(forward);
});
beforeAll(() => new Promise<void>((listening) => proxy.listen(0, "127.0.0.1", listening)));
afterAll(() => {
  proxy.close().closeAllConnections();
  rmSync(folder, { recursive: true, force: true });
});

const write = (path: string, body: object, token?: string) =>
  cluster.request(follower, { method: "PUT", path, body: JSON.stringify(body), ...(token && { token }) });
const remove = (name: string) => cluster.request(follower, { method: "DELETE", path: `${AUTO}/config/${name}` });
const status = async (name: string, index = follower) =>
  (await cluster.request(index, { method: "GET", path: `${AUTO}/status/${name}` })).json?.data ?? {};
const local = (name: string) => ({ storage_type: "local", path_prefix: join(folder, name), interval: 1 });
const backupsIn = (name: string) => readdirSync(join(folder, name)).filter((file) => parseBackupName(file));
const inBucket = (name: string, bucket = "backups") =>
  new BucketStore({ ...SEAWEED_KEYS, bucket, endpoint: `http://127.0.0.1:${seaweed.port}`, pathPrefix: name });
const objectsIn = async (name: string, bucket?: string) =>
  (await inBucket(name, bucket).list("", NEVER)).map((file) => file.name).filter((file) => !file.endsWith(".timeline"));
const s3 = (name: string) => ({
  storage_type: "aws-s3",
  path_prefix: name,
  interval: 1,
  aws_s3_bucket: "backups",
  aws_s3_endpoint: `localhost:${(proxy.address() as AddressInfo).port}`,
  aws_s3_disable_tls: true,
  aws_s3_force_path_style: true,
});

async function configure(name: string, settings: object): Promise<void> {
  const { status: code, text } = await write(`${AUTO}/config/${name}`, settings);
  expect(code, text).toBe(204);
}

/** Waits for `count` more verified backups, and returns the name of the last. */
async function nextBackups(name: string, count = 1): Promise<string> {
  const newest = async () => ((await status(name))["last_snapshot_url"] ?? "") as string;
  let url = await newest();
  for (let left = count; left > 0; left--) {
    const before = url;
    await vi.waitFor(async () => {
      url = await newest();
      expect(url !== before && url !== "", JSON.stringify(await status(name))).toBe(true);
    }, WAIT);
  }
  return url.slice(url.lastIndexOf("/") + 1);
}

async function firstBackup(name: string, settings: object): Promise<void> {
  await configure(name, settings);
  await expect
    .poll(() => status(name), WAIT)
    .toMatchObject({ last_snapshot_error: "", last_snapshot_url: expect.stringContaining(".snap") });
}

const failure = (name: string, text: string) =>
  expect.poll(async () => (await status(name))["last_snapshot_error"], WAIT).toContain(text);

async function metric(index: number, name: string): Promise<number> {
  const { text } = await cluster.request(index, {
    method: "GET",
    path: "sys/metrics",
    query: { format: "prometheus" },
    anyContent: true,
  });
  return Number(
    text
      .split("\n")
      .find((line) => line.startsWith(`${name} `))
      ?.slice(name.length),
  );
}

describe("a backup schedule", { timeout: 240_000 }, () => {
  it("needs sudo in the root namespace, and settings that can work", async () => {
    await write("sys/policies/acl/no-sudo", { policy: 'path "sys/*" { capabilities = ["create", "update"] }' });
    const token = await commandAt(cluster, follower, "token create -policy=no-sudo -field=token");
    expect((await write(`${AUTO}/config/x`, local("x"), token)).status).toBe(403);
    await commandAt(cluster, follower, "namespace create team");
    expect((await write(`team/${AUTO}/config/x`, local("x"))).text).toContain("only available in root namespace");
    for (const [settings, reason] of [
      [{ ...local("x"), interval: 0 }, "interval"],
      [{ ...local("x"), retain: 0 }, "retain"],
      [{ ...local("x"), storage_type: "azure-blob" }, "local or aws-s3"],
      [{ ...local("x"), file_prefix: "../x" }, "file_prefix"],
      [{ ...local("x"), path_prefix: "relative" }, "absolute"],
      [{ ...local("x"), path_prefix: "/etc/backups" }, "cannot be below /etc"],
      [{ ...local("x"), path_prefix: cluster.nodes[follower]?.dataDir }, "data directory"],
      [{ ...s3("x"), aws_s3_bucket: "" }, "aws_s3_bucket"],
      [{ ...s3("x"), aws_access_key_id: "alone" }, "together"],
    ] as const) {
      expect(await write(`${AUTO}/config/x`, settings)).toMatchObject({
        status: 400,
        text: expect.stringContaining(reason),
      });
    }
    symlinkSync(cluster.nodes[await cluster.leader()]?.dataDir ?? "", join(folder, "link"));
    await configure("link", local("link"));
    await failure("link", "data directory");
    await remove("link");
  });

  it("keeps the newest three across a failover, and leaves other files and schedules alone", async () => {
    mkdirSync(join(folder, "three"));
    writeFileSync(join(folder, "three", "vault-snapshot-1.snap"), "not ours");
    await firstBackup("daily", { ...local("three"), interval: "24h" });
    const [daily] = backupsIn("three");
    await configure("three", { ...local("three"), retain: 3 });
    await nextBackups("three", 2);
    const leader = await cluster.leader();
    await cluster.kill(leader);
    const names = [await nextBackups("three"), await nextBackups("three"), await nextBackups("three")];
    await configure("three", { interval: "24h" });
    await expect.poll(() => backupsIn("three").length, WAIT).toBe(4);
    expect(backupsIn("three")).toEqual(expect.arrayContaining([daily, names[1], names[2]]));
    expect(readFileSync(join(folder, "three", "vault-snapshot-1.snap"), "utf8")).toBe("not ours");
    expect(statSync(join(folder, "three", names[2] ?? "")).mode & 0o777).toBe(0o600);
    await cluster.restart(leader);
    await cluster.openNode(leader);
    await remove("three");
  });

  it("fails beyond local_max_space without losing a backup, and is a finding of diagnose", async () => {
    await firstBackup("tight", { ...local("tight"), interval: "1h" });
    const kept = readdirSync(join(folder, "tight"));
    await configure("tight", {
      interval: 1,
      local_max_space: Number((await status("tight"))["last_success_bytes"]) + 1000,
    });
    await failure("tight", "local_max_space");
    await expect.poll(() => readdirSync(join(folder, "tight")), WAIT).toEqual(kept);
    await expect
      .poll(() => metric(follower, 'strongroom_backup_consecutive_errors{schedule="tight"}'), WAIT)
      .toBeGreaterThan(0);
    const environment = {
      VAULT_ADDR: cluster.nodes[follower]?.apiAddress ?? "",
      VAULT_CACERT: cluster.caCertificateFile,
      VAULT_TOKEN: cluster.rootToken,
    };
    const { out } = await run(["operator", "diagnose"], { environment });
    expect(out).toMatch(
      /\[warning\] +Backups are getting too old: the last scheduled one has failed. \(tight: .*local_max_space/,
    );
    expect(out).not.toMatch(/has failed.*daily/);
    expect(out).toMatch(/\[warning\] +Backups would be lost with the data.*daily/);
    await remove("tight");
    await expect.poll(() => metric(follower, 'strongroom_backup_age_seconds{schedule="tight"}'), WAIT).toBeNaN();
  });

  it("applies from OpenTofu, whose second plan is empty", async () => {
    const execute = promisify(execFile);
    const [program = "", provider] = (
      await execute(resolve(import.meta.dirname, "../../programs/opentofu.sh"))
    ).stdout.split("\n");
    const cwd = mkdtempSync(join(folder, "tofu-"));
    const resource = (name: string, settings: object) => ({
      name,
      interval_seconds: 86_400,
      retain: 7,
      ...settings,
      interval: undefined,
    });
    const keys = { aws_s3_region: "us-east-1", aws_access_key_id: "admin", aws_secret_access_key: "parts" };
    const resources = {
      a: resource("a", { ...local("tofu/"), local_max_space: 10_000_000 }),
      b: resource("b", { ...s3("/tofu/"), ...keys }),
    };
    writeFileSync(
      join(cwd, "main.tf.json"),
      JSON.stringify({ resource: { vault_raft_snapshot_agent_config: resources } }),
    );
    writeFileSync(
      join(cwd, "tofurc"),
      `provider_installation {\n dev_overrides {\n "hashicorp/vault" = "${provider}"\n }\n}\n`,
    );
    const env = {
      HOME: cwd,
      TF_CLI_CONFIG_FILE: join(cwd, "tofurc"),
      VAULT_ADDR: cluster.nodes[follower]?.apiAddress,
      VAULT_CACERT: cluster.caCertificateFile,
      VAULT_TOKEN: cluster.rootToken,
    };
    await execute(program, ["apply", "-auto-approve"], { cwd, env });
    await execute(program, ["plan", "-detailed-exitcode"], { cwd, env });
    await expect.poll(() => objectsIn("tofu"), WAIT).toHaveLength(1);
    const { text } = await cluster.request(follower, { method: "GET", path: `${AUTO}/config/b` });
    expect(text).toContain('"aws_access_key_id":"admin"');
    expect(text).not.toContain("parts");
    await execute(program, ["destroy", "-auto-approve"], { cwd, env });
  });

  it("is created with the commands of the guide", async () => {
    const store = `aws_s3_endpoint=http://127.0.0.1:${seaweed.port} aws_s3_force_path_style=true`;
    const script = exampleOf("operate/backups.md", { "aws_s3_bucket=backups": `aws_s3_bucket=backups ${store}` }, 1);
    await runScript(script, { environment: environmentAt(cluster, follower) });
    await expect
      .poll(() => status("hourly"), WAIT)
      .toMatchObject({ last_snapshot_url: expect.stringContaining("strongroom/") });
    expect(await objectsIn("strongroom")).toHaveLength(1);
    await remove("hourly");
  });

  it("uploads a large backup in parts with the node's own keys, path-style and without trailing checksums", async () => {
    for (let index = 0; index < 12; index++)
      await write(`secret/data/large/${index}`, { data: { value: randomBytes(600_000).toString("base64") } });
    await firstBackup("s3", { ...s3("site"), interval: "1h" });
    expect(await objectsIn("site")).toHaveLength(1);
    expect(seen.filter(({ url }) => url?.includes("partNumber=2"))).not.toEqual([]);
    expect(seen.filter(({ url, headers }) => !url?.startsWith("/backups/") || "x-amz-trailer" in headers)).toEqual([]);
  });

  it("keeps the old backup while the store is away or returns a damaged file", async () => {
    const kept = await objectsIn("site");
    fault = () => "away";
    await configure("s3", { interval: 1 });
    await failure("s3", "closed the connection");
    fault = ({ method, url }) => (method === "GET" && url?.endsWith(".snap") ? "short" : undefined);
    await configure("s3", { interval: 1 });
    await failure("s3", "could not be verified");
    await expect.poll(() => objectsIn("site"), WAIT).toEqual(kept);
  });

  it("counts no failed run if only the removal of old backups is refused", async () => {
    fault = ({ method, url }) => (method === "DELETE" && url?.endsWith(".snap") ? "denied" : undefined);
    await configure("s3", { interval: 1 });
    await expect
      .poll(() => status("s3"), WAIT)
      .toMatchObject({ consecutive_errors: 0, last_removal_error: expect.stringContaining("403") });
    await expect.poll(() => metric(follower, 'strongroom_backup_removal_failing{schedule="s3"}'), WAIT).toBe(1);
    fault = () => undefined;
    await expect.poll(() => status("s3"), WAIT).toMatchObject({ last_removal_error: "" });
    await configure("s3", { interval: "1h" });
    await expect.poll(() => objectsIn("site"), WAIT).toHaveLength(1);
  });

  it("is listed, inspected and drilled from the bucket", async () => {
    const [name] = await objectsIn("site");
    const snapshot = (words: string) => commandAt(cluster, follower, `operator raft snapshot ${words}`);
    const place = `-s3-endpoint=http://127.0.0.1:${seaweed.port} s3://backups/site/`;
    const id = await commandAt(cluster, follower, "status -field=cluster_id");
    expect(await snapshot("list -auto-snapshot-name=s3")).toMatch(new RegExp(`true +${name}`));
    expect(await snapshot(`list ${place}`)).toMatch(new RegExp(`${id} +${name}`));
    expect(await snapshot(`inspect ${place}${name}`)).toContain(id);
    expect(await snapshot(`inspect ${place.slice(0, -1)}`)).toContain(id);
    expect(await snapshot(`drill ${place} ${cluster.unsealKeys.join(" ")}`)).toMatch(/rows_failed +0/);
    await expect(snapshot(`inspect ${place}missing.snap`)).rejects.toThrow("NoSuchKey");
  });

  it("never overlaps runs on a slow store, and the next leader removes the upload of one that was killed", async () => {
    const held = Promise.withResolvers<void>();
    const uploads: string[] = [];
    const openUploads = async () => {
      uploads.length = 0;
      await inBucket("site").removeUnfinished((name) => uploads.push(name) < 0, NEVER);
      return uploads;
    };
    fault = ({ url }) => (url?.includes("partNumber=2") ? held.promise : undefined);
    await configure("s3", { interval: 1 });
    // The members go on reading the earlier backups.
    const writes = () => seen.filter(({ method }) => method === "PUT" || method === "POST");
    await expect.poll(() => writes().at(-1)?.url, WAIT).toContain("partNumber=2");
    const requests = writes().length;
    // Another schedule goes on meanwhile, for several intervals of the first.
    await configure("beside", local("beside"));
    await nextBackups("beside", 2);
    await remove("beside");
    expect(writes()).toHaveLength(requests);
    expect(await openUploads()).toHaveLength(1);
    const leader = await cluster.leader();
    follower = (leader + 1) % 3;
    fault = () => undefined;
    await cluster.kill(leader);
    await nextBackups("s3");
    await configure("s3", { interval: "1h" });
    await expect.poll(openUploads, WAIT).toEqual([]);
    await expect.poll(() => objectsIn("site"), WAIT).toHaveLength(1);
    expect(await status("s3")).toMatchObject({ consecutive_errors: 0 });
    await cluster.restart(leader);
    await cluster.openNode(leader);
  });

  it("keeps the old backup while the bucket is over its quota", async () => {
    await seaweedBucket(seaweed.port, "small");
    await firstBackup("small", { ...s3("site"), aws_s3_bucket: "small", interval: "1h" });
    const kept = await objectsIn("site", "small");
    const shell = (input: string) =>
      execFileSync(join(seaweed.folder, "shell"), { input, encoding: "utf8", stdio: "pipe" });
    shell("s3.bucket.quota -name=small -op=set -sizeMB=1\n");
    await expect
      .poll(() => shell("s3.bucket.quota.enforce -apply\nfs.configure\n"), { ...WAIT, interval: 1000 })
      .toMatch(/"readOnly": +true/);
    await configure("small", { interval: 1 });
    await failure("small", "the S3 store answered");
    await remove("small");
    expect(await objectsIn("site", "small")).toEqual(kept);
  });

  it("has its true age and due time on every node after all have restarted", async () => {
    const before = await status("daily");
    for (const { index } of cluster.nodes) await cluster.kill(index);
    await Promise.all(cluster.nodes.map(({ index }) => cluster.restart(index)));
    for (const share of cluster.unsealKeys.slice(0, cluster.threshold)) {
      await Promise.all(cluster.nodes.map(({ index }) => cluster.unseal(share, index).catch(() => undefined)));
    }
    for (const { index } of cluster.nodes) {
      await cluster.openNode(index);
      const age = () => metric(index, 'strongroom_backup_age_seconds{schedule="daily"}');
      await expect.poll(age, WAIT).toBeGreaterThanOrEqual(Number(before["age_seconds"]));
      const now = await status("daily", index);
      expect(await age()).toBeLessThanOrEqual(Number(now["age_seconds"]) + 30);
      expect(now).toEqual({ ...before, age_seconds: now["age_seconds"] });
    }
  });

  it("of a restored copy neither overwrites nor removes the original's backups", async () => {
    await firstBackup("shared", { ...local("shared"), interval: "1h" });
    const [original = ""] = backupsIn("shared");
    const content = readFileSync(join(folder, "shared", original));
    const copy = await createCluster({ directory: join(folder, "copy"), nodes: 1, basePort: await copyPort() });
    try {
      const dataDir = copy.nodes[0]?.dataDir ?? "";
      const asRoot = process.getuid?.() === 0;
      mkdirSync(dataDir, { recursive: true, mode: 0o700 });
      if (asRoot) chownSync(dataDir, NOBODY, NOBODY);
      await commandAt(
        cluster,
        follower,
        `operator raft snapshot restore -data-dir=${dataDir} ${join(folder, "shared", original)}`,
      );
      expect(statSync(join(dataDir, "identity.key")).uid).toBe(statSync(dataDir).uid);
      // A server of root refuses the node of another user.
      if (asRoot) chownSync(join(dataDir, "identity.key"), 0, 0);
      await copy.startNode(0);
      for (const share of cluster.unsealKeys.slice(0, cluster.threshold)) await copy.unseal(share, 0);
      const load = {
        method: "PUT",
        path: `${AUTO}/snapshot-load/shared`,
        body: "{}",
        token: cluster.rootToken,
      } as const;
      await expect.poll(async () => (await copy.request(0, load)).json?.data?.["url"], WAIT).toContain(".snap");
      const release = { method: "DELETE", path: "sys/storage/raft/hold", query: { force: "true" } } as const;
      expect((await copy.request(0, { ...release, token: cluster.rootToken })).status).toBeLessThan(300);
      const body = JSON.stringify({ interval: 1 });
      const change = () =>
        copy.request(0, { method: "PUT", path: `${AUTO}/config/shared`, body, token: cluster.rootToken });
      await expect.poll(async () => (await change()).status, WAIT).toBe(204);
      const ofCopy = new Set<string>();
      await vi.waitFor(() => {
        for (const name of backupsIn("shared")) if (name !== original) ofCopy.add(name);
        expect(ofCopy.size).toBeGreaterThanOrEqual(3);
      }, WAIT);
    } finally {
      await copy.close();
    }
    expect(readFileSync(join(folder, "shared", original)).equals(content)).toBe(true);
  });
});
