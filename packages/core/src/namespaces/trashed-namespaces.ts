/**
 * The deleted namespaces whose rows the trash keeps. They leave the tree, so rows of the root name them. Those rows are
 * needed without the parent's key: the jobs of such a namespace sleep, and it is erased with its parent.
 */
import type { Barrier, BarrierView } from "@strongroom/barrier";
import { flatMapPaced, JsonRow } from "@strongroom/logical";
import { fromHex, NO_BYTES } from "@strongroom/runtime";
import { KEY_KIND, makeKey, type Transaction } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import type { Namespace } from "../common/namespace.ts";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";
import { SEALED } from "./namespace-seals.ts";
import type { NamespaceStore } from "./namespace-store.ts";

const COUNT_PATH = "core/trashed-namespaces";
const COUNT = new JsonRow<{ readonly count: number }>("the number of namespaces in the trash", { version: 1 });
const ROW = new JsonRow<Row>("a namespace in the trash", { version: 1 });

interface Row {
  readonly parentId: string;
  readonly name: string;
  readonly hasSeal: boolean;
}

interface TrashedNamespacesParts {
  readonly barrier: Barrier;
  readonly namespaces: NamespaceStore;
  /** Deletes the rows whose keys begin with `prefix`, with their jobs. */
  readonly deleteRows: (store: LeaderStore, prefix: Uint8Array) => Promise<unknown>;
  /** Removes what the mount table has kept of a namespace. */
  readonly forgetMounts: (tx: Transaction, namespaceId: string) => void;
}

export class TrashedNamespaces {
  readonly #parts: TrashedNamespacesParts;

  constructor(parts: TrashedNamespacesParts) {
    this.#parts = parts;
  }

  has(tx: Transaction, id: string): boolean {
    return this.#view(tx).exists(rowPath(id));
  }

  count(tx: Transaction): number {
    return COUNT.read(this.#view(tx), COUNT_PATH)?.count ?? 0;
  }

  /** Returns the children of a namespace that lie in the trash. One with a seal of its own is sealed. */
  async below(tx: Transaction, parent: Namespace): Promise<readonly Namespace[]> {
    const view = this.#view(tx);
    return await flatMapPaced(tx.pacer, await view.list(childrenOf(parent.id)), (id): Namespace[] => {
      const row = ROW.read(view, rowPath(id));
      if (row === undefined) return [];
      const [path, seal] = [`${parent.path}${row.name}/`, row.hasSeal ? SEALED : undefined];
      return [{ id, path, parent, lockHash: "", closing: false, isTrashed: true, seal }];
    });
  }

  add(tx: Transaction, id: string, row: Row): void {
    const view = this.#view(tx);
    ROW.write(view, rowPath(id), row);
    view.put(childrenOf(row.parentId) + id, NO_BYTES);
    COUNT.write(view, COUNT_PATH, { count: this.count(tx) + 1 });
  }

  /** A namespace that is not in the trash is no error. */
  remove(tx: Transaction, id: string): void {
    const view = this.#view(tx);
    const row = ROW.read(view, rowPath(id));
    if (row === undefined) return;
    view.delete(rowPath(id));
    view.delete(childrenOf(row.parentId) + id);
    COUNT.write(view, COUNT_PATH, { count: this.count(tx) - 1 });
  }

  /** Erases a namespace that has left the tree. It may run again. */
  async purge(store: LeaderStore, id: string): Promise<void> {
    await this.erase(store, id);
    await store.write((tx) => {
      this.remove(tx, id);
      this.#parts.namespaces.forget(tx, id);
    });
  }

  /** Deletes the rows of a deleted namespace without leases, and purges the namespaces in its own trash. It may run again. */
  async erase(store: LeaderStore, id: string): Promise<void> {
    const children = await store.read((tx) => this.#view(tx).list(childrenOf(id)));
    for (const child of children) await this.purge(store, child);
    await store.write((tx) => this.#parts.forgetMounts(tx, id));
    await this.#parts.deleteRows(store, makeKey(KEY_KIND.barrier, fromHex(id)));
  }

  #view(tx: Transaction): BarrierView {
    return this.#parts.barrier.view(tx, SYSTEM_SCOPE);
  }
}

function rowPath(id: string): string {
  return `core/trashed-namespace/${id}`;
}

function childrenOf(parentId: string): string {
  return `core/trashed-children/${parentId}/`;
}
