/**
 * Finds and opens all that a restore could bring back into a mount. What ends access calls the same hooks of the engines here as
 * in the enabled mounts, so a restore has nothing to catch up on.
 */
import type { Backend, StandingScope } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { inNamespace, inNamespaceAsync, isBehindSeal, type Namespace } from "../common/namespace.ts";
import type { Mount } from "../mounts/mount-table.ts";
import type { Mounts } from "../mounts/mounts.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import type { TrashedNamespaces } from "../namespaces/trashed-namespaces.ts";
import { EntryStorage, type Reach, type TrashedStorage } from "./entry-storage.ts";
import type { TrashEntry } from "./trash-entry.ts";
import type { TrashStore } from "./trash-store.ts";

/** A mount in the trash, by itself or with its namespace, or one deleted object of any mount. */
export interface TrashedPlace {
  readonly namespace: Namespace;
  readonly mount: Mount;
  /** Set for an object. */
  readonly entry?: TrashEntry;
}

export type TrashedScope = StandingScope & { readonly storage: TrashedStorage };

interface TrashedPlacesParts {
  readonly mounts: Mounts;
  readonly namespaces: NamespaceStore;
  readonly trash: TrashStore;
  readonly trashedNamespaces: TrashedNamespaces;
  /** Returns the log time. */
  readonly nowMs: () => number;
}

export class TrashedPlaces {
  readonly #parts: TrashedPlacesParts;

  constructor(parts: TrashedPlacesParts) {
    this.#parts = parts;
  }

  /** Returns a namespace and all below it that can serve again: those of the tree, and those in the trash. */
  async namespaces(tx: Transaction, within: Namespace): Promise<readonly Namespace[]> {
    const { namespaces, trashedNamespaces } = this.#parts;
    const all = [within, ...namespaces.tree(tx, "read").descendants(within)].filter(({ closing }) => !closing);
    if (trashedNamespaces.count(tx) === 0) return all;
    // The loop also visits what it appends.
    for (const parent of all) {
      all.push(...(await trashedNamespaces.below(tx, parent)));
      await tx.pacer.step();
    }
    return all;
  }

  /** Returns the mounts of a namespace that lie in the trash. */
  mounts(tx: Transaction, { id }: Namespace): readonly Mount[] {
    const all = this.#parts.mounts.all(tx, "read");
    return all.of(id).state.trashed.flatMap(({ uuid }) => all.trashed(uuid) ?? []);
  }

  /** Yields the places of the namespaces whose backends `selects` accepts. Leaves out sealed namespaces. */
  async *list(
    tx: Transaction,
    namespaces: readonly Namespace[],
    selects: (backend: Backend) => boolean,
  ): AsyncGenerator<TrashedPlace> {
    for (const namespace of namespaces.filter((each) => !isBehindSeal(each))) {
      for (const mount of this.mounts(tx, namespace)) if (selects(mount.backend)) yield { namespace, mount };
      for (const entry of await this.entries(tx, namespace)) {
        const mount = this.#mountOf(tx, entry.mountUuid);
        if (mount !== undefined && selects(mount.backend)) yield { namespace, mount, entry };
      }
      await tx.pacer.step();
    }
  }

  /** Returns the entries of a namespace that can still be restored. It guards nothing. */
  entries(tx: Transaction, namespace: Namespace): Promise<readonly TrashEntry[]> {
    const { trash, nowMs } = this.#parts;
    return inNamespaceAsync(tx, namespace, async () => (await Array.fromAsync(trash.entries(tx, nowMs()))).flat());
  }

  /** Runs `use` in the place's namespace. Returns undefined if the place has been restored or erased. Guarded. */
  async open<T>(
    tx: Transaction,
    { namespace, mount: { entry: mountEntry }, entry: listed }: TrashedPlace,
    reach: Reach,
    use: (scope: TrashedScope) => Promise<T> | T,
  ): Promise<T | undefined> {
    const { mounts, trash, trashedNamespaces, nowMs } = this.#parts;
    await tx.pacer.step();
    mounts.guard(tx, mountEntry.uuid);
    const mount = listed ? this.#mountOf(tx, mountEntry.uuid) : mounts.all(tx, "read").trashed(mountEntry.uuid);
    if (mount === undefined || (namespace.isTrashed && !trashedNamespaces.has(tx, namespace.id))) return undefined;
    const entry = listed && inNamespace(tx, namespace, () => trash.get(tx, listed.id));
    if (listed !== undefined && entry === undefined) return undefined;
    return await inNamespaceAsync(tx, namespace, async () => {
      const rows = mounts.walked(tx, mount);
      const kept = entry && new EntryStorage(rows, trash.contents(tx, entry), reach);
      const scope = { storage: kept ?? rows, mount: mount.info, nowMs: nowMs(), mountWith: mounts.finder(tx) };
      const result = await use(scope);
      const contents = kept?.changed();
      if (entry && contents) trash.putContents(tx, entry, contents);
      return result;
    });
  }

  #mountOf(tx: Transaction, uuid: string): Mount | undefined {
    const all = this.#parts.mounts.all(tx, "read");
    return all.enabled(uuid) ?? all.trashed(uuid);
  }
}
