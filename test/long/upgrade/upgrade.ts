/**
 * Starts three nodes of a release, which store data and save a snapshot. This checkout then replaces one node after another,
 * and at last restores the snapshot. Every node must serve all data after each step.
 */
import { deepEqual, equal, match, ok } from "node:assert/strict";
import { mkdtemp, rm, symlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseHeads, verifyAudit } from "@strongroom/audit/auditor";
import { LocalCluster } from "@strongroom/cli";
import { SUPPORTED_VERSION } from "@strongroom/cluster";
import { eventually } from "@strongroom/runtime/testing";
import { STRONGROOM } from "../../services/guarantees/server-process.ts";
import { storeAccessData } from "./access-data.ts";
import { type Api, apiOf } from "./api.ts";
import { storeBridgeData } from "./bridge-data.ts";
import { storeCloudData } from "./cloud-data.ts";
import { storeDeliveryData } from "./delivery-data.ts";
import { storeOperationData } from "./operation-data.ts";
import { storeOriginData } from "./origin-data.ts";
import { installRelease, type Release } from "./release.ts";
import { storeRotationData } from "./rotation-data.ts";
import { storeSettingsData } from "./settings-data.ts";
import { storeSharingData } from "./sharing-data.ts";
import { type StoredData, storeData } from "./stored-data.ts";
import { storeTenantData } from "./tenant-data.ts";

const BASE_PORT = 24_800;
const TENANTS_VERSION = 6;
const AUDIT_SEARCH_VERSION = 8;
const VERSION_TIMEOUT_MS = 120_000;

/** The kinds of data, each with the first cluster version that has it. */
const DATA: readonly (readonly [number, (api: Api, cluster: LocalCluster) => Promise<StoredData>])[] = [
  [1, storeData],
  [TENANTS_VERSION, storeTenantData],
  [8, storeRotationData],
  [9, storeAccessData],
  [9, storeDeliveryData],
  [9, storeCloudData],
  [9, storeBridgeData],
  [10, storeOriginData],
  [10, storeSharingData],
  [10, storeSettingsData],
  [11, storeOperationData],
];

/** Prints each step, and throws at the first that fails. */
export async function checkUpgrade(release: Release): Promise<void> {
  const released = await installRelease(release);
  const folder = await mkdtemp(join(tmpdir(), "strongroom-upgrade-"));
  const directory = join(folder, "cluster");
  const launcher = join(folder, "strongroom.js");
  let upgrade: Upgrade | undefined;
  try {
    const cluster = await LocalCluster.create({ directory, nodes: 3, basePort: BASE_PORT, launcher });
    upgrade = new Upgrade(cluster, { launcher, snapshot: join(folder, "release.snap") });
    await upgrade.fill(released, release.clusterVersion);
    await upgrade.upgradeOneAndRollBack(released, release.clusterVersion);
    await upgrade.upgradeAll();
    await upgrade.restoreSnapshot(release.clusterVersion >= SUPPORTED_VERSION - 1 ? released : undefined);
  } catch (error) {
    upgrade?.printLogs();
    throw error;
  } finally {
    await upgrade?.close();
    await rm(folder, { recursive: true, force: true });
  }
}

class Upgrade {
  readonly #cluster: LocalCluster;
  readonly #api: Api;
  readonly #launcher: string;
  readonly #snapshot: string;
  readonly #stored: StoredData[] = [];

  constructor(cluster: LocalCluster, { launcher, snapshot }: Record<"launcher" | "snapshot", string>) {
    this.#cluster = cluster;
    this.#api = apiOf(cluster, launcher);
    this.#launcher = launcher;
    this.#snapshot = snapshot;
  }

  /** The release's own servers write the data, and its own command saves the snapshot. */
  async fill(released: string, version: number): Promise<void> {
    await this.#launchFrom(released);
    await this.#cluster.up();
    await this.#waitForVersion(version);
    for (const [since, store] of DATA) {
      if (since <= version) this.#stored.push(await store(this.#api, this.#cluster));
    }
    await this.#snapshotCommand("save");
    report("data stored, snapshot saved");
  }

  async upgradeOneAndRollBack(released: string, version: number): Promise<void> {
    const { send } = this.#api;
    await this.#replace(0, STRONGROOM);
    await this.#verify("one node upgraded");
    const search = await send(0, "sys/audit-search?limit=1");
    if (version < AUDIT_SEARCH_VERSION) match(JSON.stringify(search), /"kind":"old_release"/);
    if (version < TENANTS_VERSION) {
      match(JSON.stringify(await send(0, "sys/mounts/transit", { type: "transit" })), /upgrade all members first/);
    }
    await this.#replace(0, released);
    await this.#verify("that node rolled back");
  }

  async upgradeAll(): Promise<void> {
    for (const { index, id } of this.#cluster.nodes) {
      await this.#replace(index, STRONGROOM);
      await this.#verify(`${id} upgraded`);
    }
    await this.#waitForVersion(SUPPORTED_VERSION);
    await this.#verify(`cluster version ${SUPPORTED_VERSION}`);
    await this.#consume(false);
    for (const { index } of this.#cluster.nodes) {
      await eventually(() => this.#verifyAuditStreams(index), { timeoutMs: 30_000 });
    }
    report("audit streams of both releases verified");
  }

  /** Rebuilds the cluster as the guide to backups describes it. The release `before` runs first, as after a rollback. */
  async restoreSnapshot(before: string | undefined): Promise<void> {
    const cluster = this.#cluster;
    await Promise.all(cluster.nodes.map(({ index }) => cluster.kill(index)));
    for (const { dataDir } of cluster.nodes) await rm(dataDir, { recursive: true });
    await this.#snapshotCommand("restore", `-data-dir=${cluster.nodes[0]?.dataDir}`);
    await this.#launchFrom(before ?? STRONGROOM);
    await cluster.startNode(0);
    await cluster.openNode(0);
    if (before !== undefined) await this.#replace(0, STRONGROOM);
    match(JSON.stringify(await this.#api.send(0, "sys/conditions")), /restore_unreconciled/);
    await this.#waitForVersion(SUPPORTED_VERSION);
    await cluster.joinOthers();
    for (const { index } of cluster.nodes) await cluster.openNode(index);
    await this.#verify("the release's snapshot restored");
    await this.#consume(true);
  }

  printLogs(): void {
    for (const { id, index } of this.#cluster.nodes)
      process.stdout.write(`The log of ${id} ends with:\n${this.#cluster.lastLogLines(index)}\n`);
  }

  async close(): Promise<void> {
    await this.#cluster.close();
    for (const data of this.#stored) await data.close?.();
  }

  async #verify(step: string): Promise<void> {
    for (const { index } of this.#cluster.nodes) for (const data of this.#stored) await data.verify(index);
    report(step);
  }

  async #consume(isRestored: boolean): Promise<void> {
    for (const data of this.#stored) await data.consume?.(1, isRestored);
    report("old responses unwrapped, old tokens and leases revoked");
  }

  /** Nodes and commands that start from now on run `program`. */
  async #launchFrom(program: string): Promise<void> {
    await rm(this.#launcher, { force: true });
    await symlink(program, this.#launcher);
  }

  async #replace(node: number, program: string): Promise<void> {
    await this.#cluster.kill(node, "SIGTERM");
    await this.#launchFrom(program);
    await this.#cluster.restart(node);
    await this.#cluster.openNode(node);
  }

  async #snapshotCommand(...args: readonly string[]): Promise<void> {
    await this.#api.command(["operator", "raft", "snapshot", ...args, this.#snapshot]);
  }

  /** Fails until the node has signed its stream and committed a head. */
  async #verifyAuditStreams(node: number): Promise<void> {
    const { json } = await this.#cluster.request(node, { method: "GET", path: "sys/audit-heads" });
    const heads = parseHeads(JSON.stringify(json?.data));
    const { id = "", dataDir = "" } = this.#cluster.nodes[node] ?? {};
    const { problems, signed } = verifyAudit([join(dataDir, "audit")], { heads, nodes: [id] });
    deepEqual(problems, []);
    ok((signed?.signatures ?? 0) > 0);
  }

  async #waitForVersion(version: number): Promise<void> {
    const request = { method: "GET", path: "sys/metrics", query: { format: "prometheus" }, anyContent: true } as const;
    await eventually(
      async () => {
        const { text } = await this.#cluster.request(0, request);
        equal(/^strongroom_cluster_version \d+$/m.exec(text)?.[0], `strongroom_cluster_version ${version}`);
      },
      { timeoutMs: VERSION_TIMEOUT_MS },
    );
  }
}

function report(step: string): void {
  process.stdout.write(`✓ ${step}\n`);
}
