/** Splits the mount table into parts (`mount-rows.ts`) once all members of the cluster can read them. */
import type { Logger } from "@strongroom/runtime";
import type { BackgroundTask } from "../background/background-work.ts";
import type { ClusterView } from "../node/cluster-view.ts";
import type { Mounts } from "./mounts.ts";

/** The cluster version from which the table can have parts. */
const MOUNT_TABLE_PARTS = 4;

export function mountTableSplit(mounts: Mounts, cluster: Pick<ClusterView, "status">, logger: Logger): BackgroundTask {
  return {
    name: "mount-table-split",
    everyMs: 10_000,
    async run(store) {
      const { clusterVersion = 1 } = await cluster.status();
      if (clusterVersion < MOUNT_TABLE_PARTS) return;
      if (await store.read((tx) => mounts.isSplit(tx))) return;
      if (await store.write((tx) => mounts.split(tx))) logger.info("the mount table was split into parts");
    },
  };
}
