/** Keeps the rows of a loaded snapshot in memory. Any upload stands for a snapshot that was saved at that moment. */

import type { BackupHost } from "@strongroom/core";
import { compareKeys, type KeyedRow, type KeyRange } from "@strongroom/storage";
import type { MemoryStore } from "@strongroom/storage/testing";

export function memoryBackups(store: MemoryStore): BackupHost {
  let saved: readonly KeyedRow[] = [];
  const verified = () => ({ clusterId: "model", index: store.commits, logTimeMs: store.logTimeMs() });
  const within = ({ gte, lt }: KeyRange) =>
    saved.filter(({ key }) => compareKeys(key, gte) >= 0 && compareKeys(key, lt) < 0);
  return {
    checkPath: () => {},
    roomIn: async () => 0,
    verify: async () => verified(),
    async load(id) {
      saved = await store.rows();
      return { id, nodeId: 1, ...verified() };
    },
    rows: async (_place, range, count) => within(range).slice(0, count),
    unload: async () => {},
    sweep: async () => {},
  };
}
