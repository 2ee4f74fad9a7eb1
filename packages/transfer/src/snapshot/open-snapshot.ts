/** Opens an archive with its seal, and finds its namespaces and mounts. */
import type { Archive } from "./archive.ts";
import { RowError, SnapshotError } from "./errors.ts";
import { Folder } from "./folder.ts";
import type { Keyring } from "./keyring.ts";
import { mountsOf } from "./mounts.ts";
import type { SealSources } from "./seal.ts";
import type { Snapshot, SnapshotNamespace } from "./snapshot.ts";
import { KEYRING, unseal, unsealNamespace } from "./unseal.ts";

/**
 * `base` is the namespace that is imported: "", or its whole path with a slash at the end. The snapshot owns the archive
 * from here on, and a failure closes it. Throws `SnapshotError`.
 */
export async function openSnapshot(archive: Archive, sources: SealSources, base = ""): Promise<Snapshot> {
  const { store, index, savedMs, nodes, voters } = archive;
  const keyrings: Keyring[] = [];
  const close = (): void => {
    for (const keyring of keyrings) keyring.wipe();
    store.close();
  };
  const namespaces: SnapshotNamespace[] = [];
  const visit = async ({ path, id, rows }: SnapshotNamespace, keyring: Keyring): Promise<void> => {
    if (path.startsWith(base)) namespaces.push({ path: path.slice(base.length), id, rows });
    for (const row of rows.folder("core/namespaces/").all()) {
      const entry = row.json();
      const [child, prefix] = [entry.text("path"), `namespaces/${row.path}/`];
      const isBelow = child.startsWith(path) && child.length > path.length;
      if (entry.flag("tainted") || !isBelow || !(child.startsWith(base) || base.startsWith(child))) continue;
      const hasSeal = store.get(prefix + KEYRING) !== undefined;
      const own = hasSeal
        ? await unsealNamespace({ store, prefix, namespace: child, parent: keyring }, sources)
        : keyring;
      keyrings.push(own);
      await visit({ path: child, id: entry.text("id"), rows: new Folder(store, own, prefix) }, own);
    }
  };
  try {
    const keyring = await unseal(archive, sources);
    keyrings.push(keyring);
    const root = new Folder(store, keyring);
    await visit({ path: "", id: "root", rows: root }, keyring);
    if (namespaces.length === 0) throw new SnapshotError(`The snapshot has no namespace ${base}.`);
    const clusterId = root.get("core/cluster/local/info")?.json().text("id") ?? "";
    return { clusterId, index, savedMs, nodes, voters, root, namespaces, mounts: namespaces.flatMap(mountsOf), close };
  } catch (cause) {
    close();
    if (!(cause instanceof RowError)) throw cause;
    throw new SnapshotError(
      `The snapshot is damaged, or of a release that Strongroom does not know. One of its central rows cannot be read: ${cause.message}.`,
      { cause },
    );
  }
}
