/** Keeps the rows of a loaded snapshot in memory. Any upload stands for a snapshot that was saved at that moment. */

import type { BackupHost } from "@strongroom/core";
import { compareKeys, type KeyedRow, type KeyRange } from "@strongroom/storage";
import type { MemoryStore } from "@strongroom/storage/testing";
import { NO_BACKUP_HOST } from "./test-backup-host.ts";

/** Each node of a cluster reads the rows that any of them has loaded. */
const saved = new WeakMap<MemoryStore, readonly KeyedRow[]>();

export function memoryBackups(store: MemoryStore): BackupHost {
  const verified = () => ({ clusterId: "model", index: store.commits, logTimeMs: store.logTimeMs() });
  const within = ({ gte, lt }: KeyRange) =>
    (saved.get(store) ?? []).filter(({ key }) => compareKeys(key, gte) >= 0 && compareKeys(key, lt) < 0);
  return {
    ...NO_BACKUP_HOST,
    checkPath: () => {},
    roomIn: async () => 0,
    verify: async () => verified(),
    async load(id) {
      saved.set(store, await store.rows());
      return { id, nodeId: 1, ...verified() };
    },
    loadMoment: () => Promise.reject(new Error("a model has no archived log")),
    rows: async (_place, range, count) => within(range).slice(0, count),
  };
}
