/**
 * A cluster of real processes that is saved, continues, is lost, and is restored from the file. The tests share it and
 * run in order: the file's content exists, later writes do not, and the old cluster's nodes are not accepted.
 */

import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { LocalCluster, LocalNode } from "@strongroom/cli";
import { run } from "@strongroom/cli/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { STRONGROOM } from "../guarantees/server-process.ts";
import { createCluster } from "../local-cluster.ts";
import { portBlock } from "../port-block.ts";

const basePort = portBlock({ nodes: 3 });
let directory: string;
let cluster: LocalCluster;
let backup: string;
let oldClusterId: unknown;
let lastLeader = 0;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "strongroom-e2e-"));
  backup = join(directory, "backup.snap");
  cluster = await createCluster({ directory, nodes: 3, basePort: await basePort() });
  await cluster.up();
}, 180_000);

afterAll(async () => {
  await cluster?.close();
  rmSync(directory, { recursive: true, force: true });
}, 60_000);

type Body = Readonly<Record<string, unknown>>;

async function call(index: number, method: "GET" | "PUT" | "DELETE", path: string, body?: Body): Promise<Body> {
  const sent = body === undefined ? {} : { body: JSON.stringify(body) };
  const { status, json } = await cluster.request(index, { method, path, ...sent });
  if (status !== 200 && status !== 204) throw new Error(`${path}: ${status} ${JSON.stringify(json)}`);
  return (json ?? {}) as Body;
}

const put = (index: number, name: string) => call(index, "PUT", `secret/data/${name}`, { data: { name } });
const clusterId = async (index: number) => (await call(index, "GET", "sys/seal-status"))["cluster_id"];
const node = (index: number) => cluster.nodes[index] as LocalNode;

function authority(index: number): unknown {
  const identity = JSON.parse(readFileSync(join(node(index).dataDir, "identity.json"), "utf8")) as Body;
  return identity["caCertificate"];
}

async function read(index: number, name: string): Promise<unknown> {
  const { status, json } = await cluster.request(index, { method: "GET", path: `secret/data/${name}` });
  return status === 200 ? (json as { data: { data: { name: string } } }).data.data.name : status;
}

/** The command's standard output, as a user runs it. Throws its error output on failure. */
function execCli(...args: readonly string[]): string {
  const env = {
    ...process.env,
    VAULT_ADDR: node(0).apiAddress,
    VAULT_CACERT: cluster.caCertificateFile,
    VAULT_TOKEN: cluster.rootToken,
  };
  return execFileSync(process.execPath, [STRONGROOM, "operator", "raft", "snapshot", ...args], {
    env,
    encoding: "utf8",
    stdio: "pipe",
  });
}

describe("a restore", () => {
  it("refuses a directory that contains a node, a damaged file, and one of another version, and changes nothing", async () => {
    await put(0, "saved");
    await call(1, "PUT", "sys/policies/acl/kept", { policy: 'path "secret/*" { capabilities = ["read"] }' });
    await put(0, "deleted");
    await call(1, "DELETE", "secret/metadata/deleted");
    await call(2, "PUT", "sys/mounts/deleted", { type: "kv" });
    await call(2, "PUT", "deleted/db", { name: "in a deleted mount" });
    await call(2, "DELETE", "sys/mounts/deleted");
    execCli("save", backup);
    await put(2, "after the save");
    oldClusterId = await clusterId(0);
    const survivor = join(directory, "survivor.snap");
    const offline = () => execCli("save", "-format=json", `-data-dir=${node(1).dataDir}`, survivor);
    expect(offline).toThrow(/A server is running on/);
    expect(await read(1, "after the save")).toBe("after the save");
    await Promise.all([0, 1, 2].map((index) => cluster.kill(index)));

    expect(JSON.parse(offline())).toMatchObject({ signed: false, voters: 3, cluster_id: oldClusterId });
    expect(JSON.parse(execCli("inspect", "-format=json", backup))).toMatchObject({ cluster_id: oldClusterId });
    const fresh = join(directory, "fresh");
    expect(() => execCli("restore", `-data-dir=${fresh}`, survivor)).toThrow(/-accept-unsigned/);

    const before = readdirSync(node(0).dataDir).sort();
    expect(() => execCli("restore", `-data-dir=${node(0).dataDir}`, backup)).toThrow(/is not empty/);
    expect(readdirSync(node(0).dataDir).sort()).toEqual(before);

    const damage = (name: string, source: string, at: (bytes: Buffer) => number): string => {
      const bytes = readFileSync(source);
      const place = at(bytes);
      bytes[place] = (bytes[place] as number) ^ 0x40;
      writeFileSync(join(directory, name), bytes);
      return join(directory, name);
    };
    const damaged = damage("damaged.snap", backup, ({ length }) => length >> 1);
    expect(() => execCli("restore", `-data-dir=${fresh}`, damaged)).toThrow(/damaged/);
    // The bare state. Its eighth byte is the version.
    const foreign = damage("foreign.snap", survivor, () => 7);
    expect(() => execCli("restore", `-data-dir=${fresh}`, foreign)).toThrow(/has version 65/);
    expect(() => readdirSync(fresh)).toThrow(/ENOENT/);
  });

  it("that was interrupted keeps the server from starting, and can be repeated", async () => {
    for (const { dataDir } of cluster.nodes) renameSync(dataDir, `${dataDir}.old`);
    const { dataDir } = node(0);
    mkdirSync(join(dataDir, "state-7-0.building"), { recursive: true, mode: 0o700 });
    writeFileSync(join(dataDir, "restoring"), "");
    await expect(cluster.startNode(0)).rejects.toThrow(/was not completed/);
    const restored = JSON.parse(execCli("restore", "-format=json", `-data-dir=${dataDir}`, backup)) as Body;
    expect(restored).toMatchObject({ signed: true });
    expect(restored["cluster_id"]).not.toBe(oldClusterId);
    expect(readdirSync(dataDir).filter((name) => name.endsWith(".building") || name === "restoring")).toEqual([]);
  });

  it("starts a new cluster with the saved data, which is unsealed with the shares of that time", async () => {
    await cluster.startNode(0);
    await cluster.openNode(0);
    expect([await read(0, "saved"), await read(0, "after the save")]).toEqual(["saved", 404]);
    expect(JSON.stringify(await call(0, "GET", "sys/policies/acl/kept"))).toContain("secret/*");
    expect(await clusterId(0)).not.toBe(oldClusterId);
    expect((await cluster.members()).map(({ id, voter }) => [id, voter])).toEqual([["node-0", true]]);
    await put(0, "new");
    await cluster.kill(0);
    await cluster.startNode(0);
    await cluster.openNode(0);
    expect(await read(0, "new")).toBe("new");
  });

  it("excludes the old cluster's nodes, whatever they send", async () => {
    for (const index of [1, 2]) renameSync(`${node(index).dataDir}.old`, node(index).dataDir);
    expect(authority(0)).not.toBe(authority(1));
    await Promise.all([1, 2].map((index) => cluster.startNode(index)));
    await Promise.all([1, 2].map((index) => cluster.openNode(index)));
    // They are two of three members, and continue unchanged.
    expect(await read(1, "after the save")).toBe("after the save");
    expect(await clusterId(1)).toBe(oldClusterId);
    await sleep(1_000);
    expect([await read(0, "after the save"), await read(1, "new")]).toEqual([404, 404]);
    const members = await call(0, "GET", "sys/storage/raft/configuration");
    expect((members["data"] as { config: { servers: unknown[] } }).config.servers).toHaveLength(1);
    for (const index of [1, 2]) {
      await cluster.kill(index);
      renameSync(node(index).dataDir, `${node(index).dataDir}.old`);
    }
  });

  it("accepts new nodes, and all of them serve", async () => {
    await cluster.joinOthers();
    for (const index of [1, 2]) await cluster.openNode(index);
    await cluster.waitForVoters(3);
    for (const index of [0, 1, 2]) {
      await put(index, `by-${index}`);
      expect([await read((index + 1) % 3, `by-${index}`), await read(index, "saved")]).toEqual([
        `by-${index}`,
        "saved",
      ]);
    }
    lastLeader = await cluster.leader();
    await cluster.kill(lastLeader);
    expect(await read((lastLeader + 1) % 3, "new")).toBe("new");
    await put((lastLeader + 1) % 3, "last");
  });

  it("keeps the trash, also after that change of the leader", async () => {
    const [first, second] = [(lastLeader + 1) % 3, (lastLeader + 2) % 3];
    expect(await read(first, "deleted")).toBe(404);
    for (const path of ["secret/metadata/deleted", "sys/mounts/deleted"])
      await call(first, "PUT", `sys/trash/restore/${path}`);
    expect(await read(second, "deleted")).toBe("deleted");
    expect(await call(second, "GET", "deleted/db")).toMatchObject({ data: { name: "in a deleted mount" } });
    await put(first, "last");
  });

  it("from a survivor's directory loses no acknowledged write", async () => {
    await Promise.all([0, 1, 2].map((index) => cluster.kill(index)));
    const file = join(directory, "lost-quorum.snap");
    execCli("save", `-data-dir=${node((lastLeader + 1) % 3).dataDir}`, file);
    renameSync(node(0).dataDir, `${node(0).dataDir}.lost`);
    execCli("restore", "-accept-unsigned", `-data-dir=${node(0).dataDir}`, file);
    await cluster.startNode(0);
    await cluster.openNode(0);
    for (const name of ["saved", "new", "by-0", "by-1", "by-2", "last"]) expect(await read(0, name)).toBe(name);
  });

  it("in place waits for the server to stop, keeps the old node, and takes a survivor from a pipe", async () => {
    const { dataDir } = node(0);
    const recover = ["operator", "raft", "recover", "-in-place", "-skip-unusable", dataDir];
    await put(0, "in-place");
    const locked = await run(recover);
    expect([locked.code, locked.err]).toEqual([1, expect.stringMatching(/is locked.*Stop that server[^\n]*\n$/)]);
    await cluster.kill(0);
    const before = readdirSync(dataDir).sort();
    const file = join(directory, "piped.snap");
    execCli("save", `-data-dir=${dataDir}`, file);
    const input = readFileSync(file);
    expect(await run(["operator", "raft", "snapshot", "inspect", "-"], { input })).toMatchObject({ code: 0 });
    const copy = `-data-dir=${join(directory, "piped")}`;
    const restored = await run(["operator", "raft", "snapshot", "restore", "-accept-unsigned", copy, "-"], { input });
    expect(restored).toMatchObject({ code: 0, err: "" });

    const { out } = await run([...recover, "-format=json", "-"], { input });
    expect(JSON.parse(out)).toMatchObject({ survivors: [{ source: dataDir }, { source: "-" }], unusable: [] });
    expect(readdirSync(JSON.parse(out).old_directory).sort()).toEqual(before);
    await cluster.startNode(0);
    await cluster.openNode(0);
    expect(await read(0, "in-place")).toBe("in-place");
  });

  it("in place names a mount point in the directory, and finishes once it is gone", async () => {
    const { dataDir } = node(0);
    await cluster.kill(0);
    const audit = join(dataDir, "audit");
    const recover = ["operator", "raft", "recover", "-in-place", dataDir];
    const mounted = ["--map-root-user", "--mount", "sh", "-c", 'mount --bind "$0" "$0" && exec "$@"', audit];
    const refused = spawnSync("unshare", [...mounted, process.execPath, STRONGROOM, ...recover], { encoding: "utf8" });
    expect([refused.status, refused.stderr]).toEqual([1, expect.stringContaining(`${audit} is a mount point`)]);
    expect(await run(recover)).toMatchObject({ code: 0 });
    await cluster.startNode(0);
    await cluster.openNode(0);
    expect(await read(0, "in-place")).toBe("in-place");
  });
});
