/** Relates the mounts of the snapshot to those of the running source, and to their copies here. */

import type { Copier } from "../import/copier.ts";
import type { ImportRun } from "../import/import-run.ts";
import { type Inventory, mountPathOf } from "../import/inventory.ts";
import type { Item } from "../import/kind.ts";
import { NAMESPACES } from "../import/system-kinds.ts";
import { BUILT_IN } from "../mount-table.ts";
import type { Snapshot, SnapshotMount } from "../snapshot/snapshot.ts";

/** Returns the source's mounts by their paths, as `SnapshotMount` has them. */
export function mountItems({ items }: Inventory): ReadonlyMap<string, Item> {
  return new Map(
    [...items.values()].filter(({ kind }) => kind.stage === "mount").map((item) => [mountPathOf(item), item]),
  );
}

/**
 * Drops the mounts that the source no longer has, or has made anew. Their keys would join other objects. A mount whose table
 * `-only` has left unread stays, because the credentials of a dropped mount end here.
 */
export function withSameMounts(snapshot: Snapshot, from: Inventory, isEverything: boolean): Snapshot {
  const items = mountItems(from);
  const isUnseen = ({ namespace, type }: SnapshotMount): boolean =>
    !isEverything && !from.covered.has(`${namespace.path}sys/${type.startsWith("auth/") ? "auth" : "mounts"}/`);
  const isOther = ({ path, accessor }: SnapshotMount): boolean => items.has(path) && items.get(path)?.id !== accessor;
  // Each namespace has one token store, which so tells two namespaces of one name apart.
  const others = new Set(
    snapshot.mounts.filter((mount) => mount.type === "auth/token" && isOther(mount)).map(({ namespace }) => namespace),
  );
  const mounts = snapshot.mounts.filter(
    (mount) =>
      !others.has(mount.namespace) &&
      (BUILT_IN.test(mount.type) || (items.has(mount.path) ? !isOther(mount) : isUnseen(mount))),
  );
  return { ...snapshot, mounts };
}

export class Arrivals {
  readonly #copier: Copier;
  readonly #covered: readonly string[];
  readonly #mounts: ReadonlyMap<string, Item>;
  readonly #namespaces: ReadonlyMap<string, Item>;

  constructor({ from }: ImportRun, copier: Copier) {
    this.#copier = copier;
    this.#covered = [...from.covered];
    this.#mounts = mountItems(from);
    const namespaces = [...from.items.values()].filter(({ kind }) => kind === NAMESPACES);
    this.#namespaces = new Map(namespaces.map((item) => [mountPathOf(item), item]));
  }

  /** True unless `-only` excludes the mount. Cubbyholes and leases belong to the tokens. */
  isSelected({ path, type, namespace }: SnapshotMount): boolean {
    if (!BUILT_IN.test(type)) return this.#mounts.get(path)?.selected === true;
    const isCovered = (prefix: string): boolean => this.#covered.some((each) => each.startsWith(prefix));
    if (type === "identity") return isCovered(path);
    const hasTokens = this.#mounts.get(`${namespace.path}auth/token/`)?.selected === true;
    return hasTokens || (type !== "cubbyhole" && isCovered(`${namespace.path}sys/namespaces/`));
  }

  hasArrived(mount: SnapshotMount): boolean {
    const { path, type, namespace } = mount;
    if (!this.isSelected(mount)) return false;
    if (!BUILT_IN.test(type) && type !== "auth/token") return this.#isHere(this.#mounts.get(path));
    return namespace.path === "" || this.#isHere(this.#namespaces.get(namespace.path));
  }

  #isHere(item: Item | undefined): boolean {
    const state = item && this.#copier.results.get(item.path)?.state;
    return item !== undefined && state !== "failed" && this.#copier.found(item) !== undefined;
  }
}
