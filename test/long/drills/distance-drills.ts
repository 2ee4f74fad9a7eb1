/** The drill in which the nodes are too far apart for their timing profile. */
import assert from "node:assert/strict";
import { SeededRandom } from "@strongroom/runtime/testing";
import { announceProxies, ProxyNetwork } from "../../support/proxy-network.ts";
import type { Drill } from "./drill.ts";
import { BASE_PORT } from "./site.ts";

const NODES = 3;
/** The default profile allows 100 ms in each direction. */
const DISTANCE_MS = 120;
const FAR = { heartbeat_interval: "250ms", election_timeout: "1500ms" };

const distance: Drill = {
  name: "the nodes are too far apart for the default profile",
  kinds: ["member_too_distant"],
  // The proxies must be there before the nodes start, so the drill starts them itself.
  plan: { nodes: NODES, prepare: async () => {} },
  async run(site, onCall) {
    const { cluster } = site;
    const network = await ProxyNetwork.open(
      { nodes: NODES, basePort: BASE_PORT },
      () => undefined,
      new SeededRandom(1),
    );
    site.onClose(() => network.close());
    announceProxies(cluster, network);
    await cluster.up();
    await site.admitScraper();
    await site.saveSnapshot();
    network.delayAll(DISTANCE_MS);
    const remedy = await onCall.paged("member_too_distant");
    assert.match(remedy.finding, /node-1: \d+ ms, which the profile "far" allows/);
    for (const [key, value] of Object.entries(FAR)) remedy.says(`${key} = "${value}"`);
    for (const { index } of cluster.nodes.toReversed()) {
      site.configure(index, FAR);
      await cluster.kill(index, "SIGTERM");
      await site.start(index);
    }
    // The advice shows that the leader has measured the distance again.
    await onCall.until("diagnose to name read leases", async () =>
      (await site.shell(0, "strongroom operator diagnose || true")).includes("raft read-leases enable"),
    );
    for (const { index } of cluster.nodes) assert(!(await site.reports(index, "member_too_distant")));
    await remedy.cleared();
  },
};

export const DISTANCE_DRILLS: readonly Drill[] = [distance];
