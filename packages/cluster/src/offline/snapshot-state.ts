/** What the names in a data directory say about its state. A node's main thread asks this, and must not load LevelDB. */
import { existsSync, readdirSync } from "node:fs";

/**
 * True if a snapshot has brought the directory's state; no other state begins above index 0. A restored node has its
 * cluster from then on, although it gets its membership only when it is first unsealed.
 */
export function hasSnapshotState(directory: string): boolean {
  return existsSync(directory) && readdirSync(directory).some((name) => /^state-[1-9]\d*-\d+$/.test(name));
}
