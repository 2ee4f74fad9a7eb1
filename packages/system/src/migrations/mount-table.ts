/** Releases up to 0.7.0 created the mount table as a single row. It has the mounts of all namespaces. */
import type { Migration } from "./migration.ts";

export const MOUNT_TABLE: Migration = {
  name: "mount-table",
  async run({ services: { mounts }, namespace, store, commit }) {
    if (namespace.parent !== undefined || (await store.read((tx) => mounts.isSplit(tx)))) return;
    await commit((tx) => mounts.split(tx));
  },
};
