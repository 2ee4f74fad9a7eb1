/** What the audit archive needs to know of the cluster: the stores of its schedules, its role and its members. */
import type { ArchivingCluster, ScheduleStore } from "@strongroom/audit";
import type { BackupStore } from "@strongroom/backup";
import type { Barrier } from "@strongroom/barrier";
import { toUuid } from "@strongroom/runtime";
import {
  decodeRestores,
  RESTORES_KEY,
  type ReplicatedStore,
  readSnapshot,
  removalTimes,
  type Transaction,
} from "@strongroom/storage";
import { isCopy, isTestCopy } from "../background/hold.ts";
import { readLocally } from "../common/read-locally.ts";
import type { BackupHost } from "../node/backup-host.ts";
import { type ClusterView, memberName } from "../node/cluster-view.ts";
import { type Schedules, storeAt } from "./schedules.ts";

interface LocalArchivingClusterParts {
  readonly store: ReplicatedStore;
  readonly barrier: Barrier;
  readonly backups: BackupHost;
  readonly cluster: Pick<ClusterView, "status">;
  readonly schedules: Schedules;
}

/** Reads this node's own state, so a member archives also without a leader. */
export class LocalArchivingCluster implements ArchivingCluster {
  readonly #parts: LocalArchivingClusterParts;
  /** The stores of the last call, by their destinations as JSON. */
  #stores = new Map<string, BackupStore>();

  constructor(parts: LocalArchivingClusterParts) {
    this.#parts = parts;
  }

  state(): ReturnType<ArchivingCluster["state"]> {
    const { store, barrier } = this.#parts;
    if (barrier.sealed) return undefined;
    return readLocally(store, (tx) => ({
      clusterId: toUuid(barrier.clusterId),
      restoredMs: restoreTimes(tx).at(-1) ?? 0,
      isCopy: isCopy(tx),
      isTestCopy: isTestCopy(tx),
      stores: this.#storesIn(tx),
    }));
  }

  async members(): ReturnType<ArchivingCluster["members"]> {
    const { members } = await this.#parts.cluster.status();
    return members.map((member) => ({
      id: String(member.nodeId),
      name: memberName(member),
      isUnsealed: member.online && member.sealed === false,
    }));
  }

  async departures(): ReturnType<ArchivingCluster["departures"]> {
    using snapshot = this.#parts.store.localSnapshot();
    return await readSnapshot(snapshot, async (tx) => {
      const [removals, restoredMs] = [await removalTimes(tx), restoreTimes(tx).at(-1) ?? 0];
      return (id: string) => removals.get(Number(id)) ?? restoredMs;
    });
  }

  logTimeMs(): number {
    return this.#parts.store.logTimeMs();
  }

  /** Schedules with the same place share one copy of the records. */
  #storesIn(tx: Transaction): readonly ScheduleStore[] {
    const { schedules, backups } = this.#parts;
    const before = this.#stores;
    const stores = new Map<string, BackupStore>();
    const byUrl = new Map<string, ScheduleStore>();
    for (const name of schedules.names(tx)) {
      const schedule = schedules.get(tx, name);
      if (schedule === undefined) continue;
      const key = JSON.stringify(schedule.destination);
      const store = stores.getOrInsertComputed(key, () => before.get(key) ?? storeAt(schedule.destination, backups));
      if (byUrl.get(store.url(""))?.takesRecords) continue;
      byUrl.set(store.url(""), { schedule: name, store, takesRecords: Boolean(schedule.logWindowSeconds) });
    }
    this.#stores = stores;
    return [...byUrl.values()];
  }
}

/** The times of the restores that the cluster descends from, the last one last. */
export function restoreTimes(tx: Transaction): readonly number[] {
  const row = tx.peek(RESTORES_KEY);
  return row === undefined ? [] : decodeRestores(row.value).map(({ restoredMs }) => restoredMs);
}
