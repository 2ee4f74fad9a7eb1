/** Three nodes of a release with its data, and the checks that both ways of upgrading them share. */

import { deepEqual, match, ok, partialDeepStrictEqual } from "node:assert/strict";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { parseHeads, verifyAudit } from "@strongroom/audit/auditor";
import { SUPPORTED_VERSION } from "@strongroom/cluster";
import { eventually } from "@strongroom/runtime/testing";
import { PREVIOUS_RELEASE } from "@strongroom/storage";
import { checkAnswers } from "../../quick/releases/answers.ts";
import type { Release } from "../../quick/releases/frozen-release.ts";
import { STRONGROOM } from "../../services/guarantees/server-process.ts";
import { storeOtherData } from "./all-data.ts";
import { storeBasicData } from "./basic-data.ts";
import { narrowOpenSettings, storeOpenSettings } from "./open-settings.ts";
import { installRelease } from "./release.ts";
import { ReleaseCluster } from "./release-cluster.ts";
import { Writer } from "./writer.ts";

const ALL_NODES = [0, 1, 2];

export class Upgrade {
  readonly release: Release;
  /** The program of the release. */
  readonly released: string;
  readonly cluster: ReleaseCluster;
  readonly writer: Writer;
  #openObjects: readonly string[] = [];

  private constructor(release: Release, released: string, cluster: ReleaseCluster) {
    this.release = release;
    this.released = released;
    this.cluster = cluster;
    this.writer = new Writer(cluster);
  }

  /** Lets the release store its data and save a snapshot, and runs `steps`. Prints each step, and throws at the first that fails. */
  static async run(release: Release, steps: (upgrade: Upgrade) => Promise<void>): Promise<void> {
    const released = await installRelease(release);
    await using cluster = await ReleaseCluster.create(ALL_NODES.length);
    const upgrade = new Upgrade(release, released, cluster);
    try {
      await upgrade.#fill();
      await steps(upgrade);
    } catch (error) {
      cluster.printLogs();
      throw error;
    } finally {
      for (const checks of upgrade.writer.liveChecks) await checks.close?.();
    }
  }

  /** Checks the lasting answers. Each request goes to the next node. */
  async verify(step: string): Promise<void> {
    this.cluster.asked = ALL_NODES;
    await checkAnswers(this.cluster, this.writer.answers.lasting);
    for (const checks of this.writer.liveChecks) await checks.verify();
    report(step);
  }

  /** Waits for the new cluster version, and until every open namespace is migrated. */
  async waitForMigrations(): Promise<void> {
    await this.cluster.waitForVersion(SUPPORTED_VERSION);
    await eventually(async () =>
      partialDeepStrictEqual((await this.writer.call("sys/migrations")).data, { pending: 0 }),
    );
  }

  /** Checks the answers that use the data up. That unseals the last namespace, which must then be migrated too. */
  async consume(): Promise<void> {
    for (const checks of this.writer.liveChecks) await checks.consume?.();
    this.cluster.asked = [1];
    await checkAnswers(this.cluster, this.writer.answers.once);
    await eventually(async () =>
      partialDeepStrictEqual((await this.writer.call("sys/migrations")).data, { pending: 0, waiting: 0 }),
    );
    report("old responses unwrapped, old tokens and leases revoked, all namespaces migrated");
  }

  /** Changes lasting answers, so only a restore may follow. */
  async narrowOpenSettings(): Promise<void> {
    const count = await narrowOpenSettings(this.writer, this.#openObjects);
    report(`${count} open objects named, and narrowed by the printed commands`);
  }

  /** Waits until each node has signed its stream and committed a head. */
  async verifyAuditStreams(): Promise<void> {
    for (const { id, dataDir } of this.cluster.local.nodes) {
      await eventually(async () => {
        const heads = parseHeads(JSON.stringify((await this.writer.call("sys/audit-heads")).data));
        const { problems, signed } = verifyAudit([join(dataDir, "audit")], { heads, nodes: [id] });
        deepEqual(problems, []);
        ok((signed?.signatures ?? 0) > 0);
      });
    }
    report("audit streams of both releases verified");
  }

  /** Rebuilds the cluster from the release's snapshot with this checkout, as the guide to backups describes it. */
  async restoreSnapshot(): Promise<void> {
    const { cluster } = this;
    const { local } = cluster;
    await Promise.all(ALL_NODES.map((node) => local.kill(node)));
    for (const { dataDir } of local.nodes) await rm(dataDir, { recursive: true });
    cluster.launchFrom(STRONGROOM);
    await this.#snapshotCommand("restore", `-data-dir=${local.nodes[0]?.dataDir}`);
    cluster.source = "backup";
    await local.startNode(0);
    await local.openNode(0);
    match(JSON.stringify(await this.writer.call("sys/conditions")), /restore_unreconciled/);
    await local.request(0, { method: "DELETE", path: "sys/storage/raft/hold", query: { force: "true" } });
    await local.joinOthers();
    for (const node of ALL_NODES) await local.openNode(node);
    await this.verify("the release's snapshot restored");
    await this.consume();
  }

  async #fill(): Promise<void> {
    const { cluster, writer, release } = this;
    cluster.launchFrom(this.released);
    await cluster.local.up();
    await cluster.waitForVersion(release.clusterVersion);
    await storeBasicData(writer);
    await storeOtherData(writer, release.clusterVersion);
    if (release.clusterVersion >= PREVIOUS_RELEASE.clusterVersion)
      this.#openObjects = await storeOpenSettings(writer, release.clusterVersion);
    await writer.recordAccepted();
    await writer.record();
    await this.#snapshotCommand("save");
    report("data stored, snapshot saved");
  }

  async #snapshotCommand(...args: readonly string[]): Promise<void> {
    await this.cluster.command(["operator", "raft", "snapshot", ...args, join(this.cluster.folder, "release.snap")]);
  }
}

export function report(step: string): void {
  process.stdout.write(`✓ ${step}\n`);
}
