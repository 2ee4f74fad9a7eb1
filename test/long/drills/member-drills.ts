/** Drills in which members are lost, sealed, damaged or replaced. */
import assert from "node:assert/strict";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { NodeIdentity } from "@strongroom/cluster";
import { playMember, statusSupporting } from "@strongroom/cluster/testing";
import { toNodeId } from "@strongroom/raft";
import { present } from "@strongroom/runtime";
import { PREVIOUS_RELEASE } from "@strongroom/storage";
import { damageTable } from "../chaos/table-damage.ts";
import type { Drill } from "./drill.ts";
import { THREE_NODES } from "./plans.ts";

/** The survivor must report a lost majority within this time. */
const NOTICE_MAX_MS = 10_000;

const quorum: Drill = {
  name: "two of three nodes die",
  kinds: ["member_offline", "no_failure_tolerance", "no_leader"],
  plan: THREE_NODES,
  async run(site, onCall) {
    const { cluster } = site;
    await cluster.kill(2);
    await onCall.fires({ alertname: "StrongroomNodeSilent" }, 2);
    const [offline, atRisk] = await Promise.all([onCall.paged("member_offline"), onCall.paged("no_failure_tolerance")]);
    await cluster.kill(1);
    const lostMs = performance.now();
    await onCall.until("the survivor to report the loss", () => site.reports(0, "no_leader"));
    const noticeMs = Math.round(performance.now() - lostMs);
    assert(noticeMs <= NOTICE_MAX_MS, `the survivor has reported the loss only after ${noticeMs} ms`);
    process.stdout.write(`        the survivor reports the lost majority after ${noticeMs} ms\n`);
    const lost = await onCall.paged("no_leader");
    assert.match(lost.finding, /(?=.*node-1)(?=.*node-2)/);
    await onCall.fires({ alertname: "StrongroomMajoritySilent", severity: "critical" });
    await onCall.fires({ alertname: "StrongroomNoLeader" });
    for (const remedy of [offline, atRisk, lost]) remedy.says("Start ");
    await Promise.all([1, 2].map((index) => cluster.startNode(index)));
    for (const index of [1, 2]) await cluster.openNode(index);
    await Promise.all([offline, atRisk, lost].map((remedy) => remedy.cleared()));
    await onCall.resolves({ alertname: "StrongroomMajoritySilent" });
    await onCall.resolves({ alertname: "StrongroomNodeSilent" }, 2);
  },
};

const seal: Drill = {
  name: "a node is sealed",
  kinds: ["sealed", "member_sealed"],
  plan: THREE_NODES,
  async run({ cluster }, onCall) {
    await cluster.request(1, { method: "PUT", path: "sys/seal" });
    const remedies = await Promise.all([onCall.paged("sealed", 1), onCall.paged("member_sealed")]);
    await onCall.fires({ alertname: "StrongroomSealed" }, 1);
    // Each of the two custodians follows another remedy.
    for (const [i, remedy] of remedies.entries())
      await remedy.run("operator unseal", { node: 1, input: `${cluster.unsealKeys[i]}\n` });
    await Promise.all(remedies.map((remedy) => remedy.cleared()));
  },
};

const olderMember: Drill = {
  name: "a member returns with a release before the previous one",
  kinds: ["member_too_old"],
  plan: THREE_NODES,
  async run(site, onCall) {
    const { cluster } = site;
    await cluster.kill(2);
    const { nodeId, clusterAddress } = present(NodeIdentity.open(site.dataPath(0)).membership, "it is a member");
    const old = await playMember(NodeIdentity.open(site.dataPath(2)), {
      id: toNodeId(nodeId),
      address: clusterAddress,
    });
    const reports = setInterval(() => void old.send([statusSupporting(PREVIOUS_RELEASE.clusterVersion - 1)]), 1_000);
    const remedy = await onCall.paged("member_too_old").finally(() => {
      clearInterval(reports);
      old.close();
    });
    assert.match(remedy.finding, /node-2/);
    remedy.says("install this node's release");
    await cluster.startNode(2);
    await cluster.openNode(2);
    await remedy.cleared();
  },
};

const replacement: Drill = {
  name: "a lost member is removed, returns, and joins anew",
  kinds: ["member_offline", "removed", "not_admitted"],
  plan: THREE_NODES,
  async run(site, onCall) {
    const { cluster } = site;
    await cluster.kill(2);
    const offline = await onCall.paged("member_offline");
    await offline.run("operator raft remove-peer");
    await offline.cleared();
    await cluster.startNode(2);
    const removed = await onCall.paged("removed", 2);
    removed.says("empty its data directory");
    await cluster.kill(2, "SIGTERM");
    rmSync(site.dataPath(2), { recursive: true });
    const file = join(site.directory, "join-token");
    writeFileSync(file, "");
    site.configure(2, {}, { join_file: file });
    const started = cluster.startNode(2);
    started.catch(() => {});
    const waiting = await onCall.paged("not_admitted", 2);
    // Only a machine from setup can use such a line, as the check of a cluster's first year does.
    for (const remedy of [removed, waiting]) await remedy.run("setup join-line", { node: 0 });
    waiting.says("into the node's join_file");
    writeFileSync(file, await waiting.run("operator raft join-token", { node: 0 }));
    await started;
    await cluster.openNode(2);
    await Promise.all([waiting.cleared(), removed.cleared(), cluster.waitForVoters(3)]);
  },
};

const damage: Drill = {
  name: "a table is damaged while the other members are down",
  kinds: ["data_damaged"],
  plan: THREE_NODES,
  async run(site, onCall) {
    const { cluster } = site;
    // A start moves the newest rows into table files.
    await cluster.kill(1, "SIGTERM");
    await site.start(1);
    await Promise.all([0, 1, 2].map((index) => cluster.kill(index)));
    assert.notEqual(damageTable(site.dataPath(1), /\.ldb$/).length, 0);
    const started = cluster.startNode(1);
    started.catch(() => {});
    const remedy = await onCall.paged("data_damaged", 1);
    remedy.says("Start a member");
    await Promise.all([0, 2].map((index) => cluster.startNode(index)));
    await started;
    for (const index of [0, 2, 1]) await cluster.openNode(index);
    await remedy.cleared();
  },
};

export const MEMBER_DRILLS: readonly Drill[] = [quorum, seal, olderMember, replacement, damage];
