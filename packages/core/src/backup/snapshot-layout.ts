/** The namespaces and mounts that a snapshot holds. */
import type { Barrier } from "@strongroom/barrier";
import type { Namespace } from "../common/namespace.ts";
import type { MountParts } from "../mounts/mount-parts.ts";
import { MountRows } from "../mounts/mount-rows.ts";
import { NamespaceStore } from "../namespaces/namespace-store.ts";
import type { NamespaceTree } from "../namespaces/namespace-tree.ts";
import type { FetchedRows } from "./fetched-rows.ts";

export interface SnapshotLayout {
  readonly tree: NamespaceTree;
  readonly mounts: MountParts;
}

/** Uses stores of its own, so that the caches of the running cluster never see a row of the snapshot. */
export function layoutOf(rows: FetchedRows, barrier: Barrier): Promise<SnapshotLayout> {
  const [namespaces, mounts] = [new NamespaceStore(barrier), new MountRows(barrier)];
  return rows.read((tx) => ({ tree: namespaces.tree(tx, "read"), mounts: mounts.load(tx) }));
}

/** True if the rows of the namespace are encrypted with the key of a namespace's seal. */
export function hasOwnKey({ seal, parent }: Namespace): boolean {
  return seal !== undefined || (parent !== undefined && hasOwnKey(parent));
}
