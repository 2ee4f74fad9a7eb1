import { randomBytes } from "node:crypto";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { noteDamage } from "@strongroom/cluster";
import { until } from "@strongroom/runtime/testing";
import { afterAll, describe, expect, it } from "vitest";
import { parseServerConfig } from "../config/server-config.ts";
import { configuredNode } from "../offline/configured-node.ts";
import { drillSnapshot } from "../offline/drill.ts";
import { finishInPlace, restoreDataDirectory, restoreInPlace } from "../offline/restore.ts";
import { InlineNode, type Json } from "../testing/inline-node.ts";
import { configText, loggingTo, NODE_WORLD, settingsOf } from "../testing/node-config.ts";
import { restoreAtStart } from "./restore-at-start.ts";
import { RetryJoin } from "./retry-join.ts";

const root = mkdtempSync(join(tmpdir(), "strongroom-nodes-"));
const nodes: InlineNode[] = [];
const opening = (bytes: Uint8Array) => () => Readable.from([bytes]);
const statusOf = (node: InlineNode) => node.ask("GET", "sys/seal-status");

async function nodeNamed(name: string, additions: Parameters<typeof configText>[1] = {}, joinToken?: string) {
  const node = new InlineNode(settingsOf(await configText(join(root, name), additions), joinToken));
  nodes.push(node);
  return node;
}

afterAll(async () => {
  for (const node of nodes) await node.stop();
  rmSync(root, { recursive: true });
});

describe("a node with key shares, step by step", () => {
  let node: InlineNode;
  let shares: string[];
  let snapshot: Uint8Array<ArrayBuffer>;
  const unseal = async (which: InlineNode, keys = shares) => {
    for (const key of keys.slice(0, -1)) await which.ask("PUT", "sys/unseal", { key });
    return which.ask("PUT", "sys/unseal", { key: keys.at(-1) });
  };

  it("is initialised once, and unsealed by its threshold of shares", async () => {
    node = await (await nodeNamed("first")).start();
    expect(await statusOf(node)).toMatchObject({ type: "shamir", initialized: false, sealed: true, t: 0 });
    const made = await node.ask("PUT", "sys/init", { secret_shares: 3, secret_threshold: 2 });
    [node.token, shares] = [String(made["root_token"]), (made["keys"] as string[]).slice(1)];
    await expect(node.ask("PUT", "sys/init", { secret_shares: 1, secret_threshold: 1 })).rejects.toThrow("already");
    await node.ask("PUT", "sys/unseal", { key: shares[0] });
    expect(await statusOf(node)).toMatchObject({ initialized: true, sealed: true, t: 2, n: 3, progress: 1 });
    expect(await node.ask("PUT", "sys/unseal", { reset: true })).toMatchObject({ progress: 0 });
    expect(await unseal(node)).toMatchObject({ sealed: false, cluster_name: node.settings.clusterName });
    await node.ask("PUT", "sys/mounts/kv", { type: "kv" });
    await node.ask("PUT", "kv/app", { key: "first" });
  });

  it("opens only with the new shares after a rekey and a restart, and keeps its data", async () => {
    const { nonce } = await node.ask("PUT", "sys/rekey/init", { secret_shares: 1, secret_threshold: 1 });
    await node.ask("PUT", "sys/rekey/update", { nonce, key: shares[0] });
    const { keys } = await node.ask("PUT", "sys/rekey/update", { nonce, key: shares[1] });
    await node.ask("PUT", "sys/rotate");
    await node.ask("PUT", "kv/other", { key: "under the new key" });
    await node.ask("PUT", "sys/seal");
    await expect(node.ask("GET", "kv/app")).rejects.toThrow("503 Vault is sealed");
    await node.stop();
    await node.start();
    await expect(unseal(node)).rejects.toThrow("400");
    shares = keys as string[];
    expect(await unseal(node)).toMatchObject({ sealed: false, t: 1 });
    expect(await node.ask("GET", "kv/other")).toEqual({ key: "under the new key" });
  });

  it("shows its configuration, its host and its running requests", async () => {
    const shown = JSON.stringify(await node.ask("GET", "sys/config/state/sanitized"));
    expect(shown).toContain(node.settings.apiAddress);
    expect(await node.ask("GET", "sys/host-info")).toHaveProperty("memory");
    expect(JSON.stringify(await node.ask("GET", "sys/in-flight-req"))).toContain("sys/in-flight-req");
  });

  it("serves reads from a loaded snapshot, and keeps nothing of a damaged or unloaded one", async () => {
    const [path, loaded] = ["sys/storage/raft/snapshot-load", join(node.settings.dataDirectory, "loaded")];
    snapshot = await node.snapshot();
    await node.ask("PUT", "kv/app", { key: "second" });
    expect((await node.send("POST", path, snapshot.subarray(0, -40))).status).toBe(400);
    expect(readdirSync(loaded)).toEqual([]);
    const { data } = (await (await node.send("POST", path, snapshot)).json()) as { data: Json };
    expect(await node.ask("GET", `kv/app?read_snapshot_id=${String(data["snapshot_id"])}`)).toEqual({ key: "first" });
    await node.ask("DELETE", `${path}/${String(data["snapshot_id"])}`);
    await until(() => readdirSync(loaded).length === 0);
  });

  it("has a snapshot that a drill opens with the right share alone", async () => {
    const drill = (given: string[]) =>
      drillSnapshot({ open: opening(snapshot), configFiles: [], overrides: {}, readShares: async () => given });
    expect((await drill(shares)).report.mounts).toContainEqual(
      expect.objectContaining({ path: "kv/", secrets: 2, leases: 0 }),
    );
    await expect(drill([randomBytes(32).toString("hex")])).rejects.toThrow(
      "A key share does not belong to this snapshot",
    );
  });

  it("admits a node with a token, which unseals itself and later replaces its damaged table", async () => {
    const { token } = await node.ask("PUT", "sys/storage/raft/join-token", { name: "second", open: true });
    const second = await nodeNamed("second", { storage: "retry_join_as_non_voter = true" }, String(token));
    second.token = node.token;
    await (await second.start()).unsealed();
    expect(await second.ask("GET", "kv/app")).toEqual({ key: "second" });
    await expect(second.ask("PUT", "sys/init", { secret_shares: 1, secret_threshold: 1 })).rejects.toThrow("400");

    const rootKey = second.keys.rootKey();
    await second.stop();
    noteDamage(second.settings.dataDirectory, "a block is unreadable");
    await (await second.start(rootKey)).unsealed();
    expect(second.logged).toContain("replaced the damaged table by a member's state; check this node's disk");
    expect(await second.ask("GET", "kv/app")).toEqual({ key: "second" });
    await until(() => rootKey.every((byte) => byte === 0));
    await second.stop();

    const remove = (id: string) => node.ask("PUT", "sys/storage/raft/remove-peer", { server_id: id });
    await expect(remove("third")).rejects.toThrow('no member has the id or the name "third"');
    await remove("second");
    expect(await node.ask("GET", "sys/storage/raft/configuration")).toMatchObject({
      config: { servers: [{ leader: true }] },
    });
    expect([node.fatal, second.fatal]).toEqual([[], []]);
  });

  it("does not start as a member without its log", async () => {
    rmSync(join(root, "second", "wal"), { recursive: true });
    await expect((await nodeNamed("second")).start()).rejects.toThrow("has the identity of a member but no log");
  });

  it("is restored in place as a new cluster, but not from a damaged file or over its data", async () => {
    const { cluster_id: former } = await statusOf(node);
    await node.stop();
    const given = { dataDirectory: node.settings.dataDirectory, open: opening(snapshot), acceptUnsigned: false };
    await expect(restoreInPlace({ ...given, open: opening(snapshot.subarray(0, -40)) })).rejects.toThrow("snapshot");
    await expect(restoreDataDirectory(given)).rejects.toThrow(given.dataDirectory);
    const { clusterId, oldDirectory = "" } = await restoreInPlace(given);
    expect([existsSync(join(oldDirectory, "wal")), finishInPlace(given.dataDirectory)]).toEqual([true, undefined]);
    expect(clusterId).not.toBe(former);
    expect(await unseal(await node.start())).toMatchObject({ sealed: false, cluster_id: clusterId });
    expect(await node.ask("GET", "kv/app")).toEqual({ key: "first" });
    expect(node.logged).toContain("this cluster was restored from a snapshot and now has a new cluster CA");
    await node.stop();
  });
});

describe("a node with a static key, step by step", () => {
  const [oldKey, newKey] = [randomBytes(32).toString("hex"), randomBytes(32).toString("hex")];
  const seal = (id: string, key: string, more = "") =>
    `seal "static" {\ncurrent_key_id = "${id}"\ncurrent_key = "${key}"\n${more}\n}\n`;
  const initialize = (allowsFailure: boolean) => `
    initialize "all" {
      request "bad" { operation = "update" path = "nowhere/x" allow_failure = ${allowsFailure} }
      request "admin" { operation = "create" path = "/auth/token/create-orphan" data = { id = "admin" } }
    }`;
  const backup = join(root, "backup.snap");
  let node: InlineNode;

  it("initialises itself, revokes its root token, and leaves the recovery key in a file", async () => {
    node = await (await nodeNamed("auto", { more: seal("1", oldKey) + initialize(true) })).start();
    await until(
      () => node.logged.includes("the cluster was initialised by its configuration") || node.fatal.length > 0,
    );
    node.token = "admin";
    expect(await statusOf(node)).toMatchObject({ type: "static", recovery_seal: true, sealed: false });
    expect((await node.ask("LIST", "auth/token/accessors"))["keys"]).toHaveLength(1);
    expect(readFileSync(join(root, "auto", "recovery-key"), "utf8")).toMatch(/^\S{44}\n$/);
    writeFileSync(backup, await node.snapshot());
  });

  it("gives a join token only to a node that has the same key", async () => {
    const storage = `retry_join { leader_api_addr = "${node.settings.apiAddress}" }`;
    const joining = async (name: string, key: string) =>
      new RetryJoin((await nodeNamed(name, { storage, more: seal("1", key) })).settings, {
        ...NODE_WORLD,
        logger: loggingTo([]),
      });
    const [own, stranger] = [await joining("own", oldKey), await joining("stranger", newKey)];
    expect(await own.untilAdmitted(async () => own.close())).toEqual(expect.any(String));
    expect(await stranger.untilAdmitted(async () => stranger.close())).toBeUndefined();
    expect([own.refusals, stranger.refusals]).toEqual([[], [expect.stringContaining(node.settings.apiAddress)]]);
  });

  it("changes to a new key at its start, and then needs the previous one no more", async () => {
    for (const previous of [`previous_key_id = "1"\nprevious_key = "${oldKey}"`, ""]) {
      await node.stop();
      node = await nodeNamed("auto", { more: seal("2", newKey, previous) + initialize(false) });
      await (await node.start()).unsealed();
      expect(JSON.stringify(await statusOf(node))).toContain('"key_id":"2"');
      expect(node.fatal).toEqual([]);
    }
    await node.stop();
  });

  it("is restored at a start only with the backup's key, and only into an empty directory", async () => {
    const logged: string[] = [];
    const restore = async (key: string) => {
      const text = await configText(join(root, "restored"), {
        storage: `restore { file = "${backup}" }`,
        more: seal("1", key),
      });
      const { restore: config } = parseServerConfig(text).storage;
      if (config) await restoreAtStart(config, settingsOf(text), { ...NODE_WORLD, logger: loggingTo(logged) });
    };
    await expect(restore(newKey)).rejects.toThrow('It needs the key "1" of seal "static"');
    await restore(oldKey);
    await restore(oldKey);
    expect(logged.slice(-2)).toEqual([
      "restored a backup as a new cluster",
      expect.stringContaining("this node has data"),
    ]);
  });

  it("has a backup that a drill opens only with a configuration", async () => {
    const file = join(root, "server.hcl");
    writeFileSync(file, await configText(join(root, "drill"), { more: seal("1", oldKey) }));
    expect(configuredNode(file)).toMatchObject({ name: "drill", caFile: undefined, keyService: { type: "static" } });
    const drill = (configFiles: string[]) =>
      drillSnapshot({ open: opening(readFileSync(backup)), configFiles, overrides: {}, readShares: async () => [] });
    await expect(drill([])).rejects.toThrow("Only the key of static (1) opens this snapshot");
    expect(await drill([file])).toHaveProperty("report");
  });

  it("never runs again once its set-up has failed", async () => {
    const failing = await nodeNamed("failing", { more: seal("1", oldKey) + initialize(false) });
    for (const reason of [
      "request all.bad of the configuration's initialize blocks failed",
      "it has no administrator",
    ]) {
      await failing.start();
      await until(() => failing.fatal.length > 0);
      expect(failing.fatal.splice(0)).toEqual([expect.stringContaining(reason)]);
      await failing.stop();
    }
  });
});
