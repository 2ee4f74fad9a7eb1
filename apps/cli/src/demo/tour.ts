/** The tour: shows on three processes, in half a minute, how a cluster survives the loss of its leader. */

import { readFileSync } from "node:fs";
import { StrongroomClient } from "@strongroom/client";
import { nodeClock } from "@strongroom/runtime/node";
import { RemoteError } from "../errors.ts";
import { formatDuration, type Steps } from "../output/steps.ts";
import { pause, waitFor } from "../wait.ts";
import type { LocalCluster } from "./local-cluster.ts";
import { inWords, listed, setUp } from "./setup.ts";
import { Writers } from "./writers.ts";

/** Rows of the summary table. */
export type Facts = readonly (readonly [string, string])[];

const SECRET = "tour/greeting";
const VALUE = "sealed at rest, replicated by Raft";
const BEFORE_KILL_MS = 1000;
const ACKNOWLEDGED_AFTER_KILL = 200;
const RECOVERY_TIMEOUT_MS = 30_000;

/** Runs the tour; `startMs` is when the demo began. Throws if an acknowledged write is missing. */
export async function tour(cluster: LocalCluster, steps: Steps, startMs: number): Promise<Facts> {
  const { nodes } = cluster;
  await setUp(cluster, steps);
  const upMs = nodeClock.monotonicMs();
  await steps.run(`Write a secret at secret/${SECRET}`, () => put(cluster));
  await get(cluster, 0);
  const firstReadMs = nodeClock.monotonicMs();
  await steps.run(`Read it from each of the ${inWords(nodes.length)} nodes`, async () => {
    for (const { index } of nodes) await get(cluster, index);
  });
  const client = await StrongroomClient.connect({
    addresses: nodes.map(({ grpcAddress }) => grpcAddress),
    caCert: readFileSync(cluster.caCertificateFile),
    token: cluster.rootToken,
    deadlineMs: RECOVERY_TIMEOUT_MS,
  });
  const writers = new Writers(client, "secret");
  try {
    await steps.run("Write continuously through gRPC", () => pause(BEFORE_KILL_MS));
    const dead = await cluster.leader();
    const name = nodes[dead]?.id ?? "";
    const killedMs = nodeClock.monotonicMs();
    await steps.run(
      `Kill the leader, ${name}, with SIGKILL`,
      async () => {
        await cluster.kill(dead);
        await waitFor("writes to go on", RECOVERY_TIMEOUT_MS, () =>
          writers.acknowledgedSince(killedMs) > ACKNOWLEDGED_AFTER_KILL ? true : undefined,
        );
      },
      () => `Kill the leader, ${name}, with SIGKILL; the others accept writes`,
    );
    await writers.stop();
    const gapMs = writers.longestGapMs(killedMs);
    await steps.run(
      "Read back every acknowledged write",
      async () => {
        const lost = await writers.readBack();
        if (lost.length > 0) {
          throw new RemoteError(`${lost.length} acknowledged writes are lost: ${lost.slice(0, 5).join(", ")}`, 0);
        }
      },
      () => `Read back all ${writers.acknowledged} acknowledged writes: none is lost`,
    );
    const caughtUpMs = await catchUp(cluster, steps, dead);
    return [
      [`${listed(nodes.map(({ id }) => id))} started, joined and unsealed`, formatDuration(upMs - startMs)],
      ["Time until the first secret was read", formatDuration(firstReadMs - startMs)],
      ["Longest pause in writes after the kill", formatDuration(gapMs)],
      ["Acknowledged writes, lost writes", `${writers.acknowledged}, 0`],
      ["Writes that were reported as failed", String(writers.failed)],
      ["Killed node restarted and caught up", formatDuration(caughtUpMs)],
      ["The whole tour", formatDuration(nodeClock.monotonicMs() - startMs)],
    ];
  } finally {
    await writers.stop();
    client.close();
  }
}

/** Returns the time from the restart until the node served the newest secret. */
async function catchUp(cluster: LocalCluster, steps: Steps, dead: number): Promise<number> {
  const name = cluster.nodes[dead]?.id ?? "";
  const startMs = nodeClock.monotonicMs();
  await steps.run(`Restart ${name} with its data; it starts sealed`, () => cluster.restart(dead));
  const leader = await cluster.leader();
  await steps.run(
    `Let ${name} catch up while it is sealed`,
    async () => {
      const goal = await cluster.appliedIndex(leader);
      return waitFor(`${name} to catch up`, RECOVERY_TIMEOUT_MS, async () => {
        const applied = await cluster.appliedIndex(dead);
        return applied >= goal ? applied : undefined;
      });
    },
    (applied) => `Let ${name} catch up while it is sealed: at the leader's index ${applied}`,
  );
  await steps.run(`Unseal ${name} with ${inWords(cluster.threshold)} shares and read from it`, async () => {
    await cluster.openNode(dead);
    await get(cluster, dead);
  });
  return nodeClock.monotonicMs() - startMs;
}

async function put(cluster: LocalCluster): Promise<void> {
  const body = JSON.stringify({ data: { value: VALUE } });
  const { status, text } = await cluster.request(0, { method: "PUT", path: `secret/data/${SECRET}`, body });
  if (status !== 200) throw new RemoteError(`The write failed with status ${status}: ${text}`, status);
}

async function get(cluster: LocalCluster, index: number): Promise<void> {
  const { status, json, text } = await cluster.request(index, { method: "GET", path: `secret/data/${SECRET}` });
  const data = json?.data?.["data"] as { readonly value?: unknown } | undefined;
  if (data?.value !== VALUE)
    throw new RemoteError(`A read from node-${index} failed with status ${status}: ${text}`, status);
}
