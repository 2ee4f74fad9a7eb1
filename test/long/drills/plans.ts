/** The sites that several drills share. */
import type { Site, SitePlan } from "./site.ts";

export const MIB = 1024 * 1024;
/** The value of `min_free_bytes`, which is small so that a drill has little to write. */
export const LOW_BYTES = 4 * MIB;

const STATIC_SEAL = [{ static: { current_key: "61".repeat(32), current_key_id: "one" } }];

/** Three voters, which custodians unseal. */
export const THREE_NODES: SitePlan = {
  nodes: 3,
  storage: { min_free_bytes: LOW_BYTES },
  async prepare(site) {
    await site.cluster.up();
    await site.admitScraper();
    await site.saveSnapshot();
  },
};

/** One node that unseals itself, and keeps few audit records. */
export const ONE_NODE: SitePlan = {
  nodes: 1,
  storage: { min_free_bytes: LOW_BYTES },
  config: { seal: STATIC_SEAL, audit_stream: { segment_size: MIB / 4, retention_size: 6 * MIB } },
  prepare: startAlone,
};

export async function startAlone(site: Site): Promise<void> {
  await site.cluster.startNode(0);
  await site.cluster.initialize();
  await site.cluster.waitUntilServing(0);
  await site.cluster.mountKv();
  await site.admitScraper();
  await site.saveSnapshot();
}
