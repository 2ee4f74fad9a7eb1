/** The secrets that the copier writes together with their objects, and what became of them. */
import type { ImportRun, JoinOf } from "../import/import-run.ts";
import { mountItemPath } from "../import/inventory.ts";
import type { Item } from "../import/kind.ts";
import type { Snapshot, SnapshotMount } from "../snapshot/snapshot.ts";
import { eachMount, type Joiner, type RowContext, type RowImporter } from "./row-importer.ts";

export const NOT_IN_SNAPSHOT = "the snapshot is older than the object: import again with a new one";

/** Only a mount of `snapshot` gives secrets, and it has none that is another one at the source. */
export function joinsOf(importers: readonly RowImporter[], snapshot: Snapshot, run: Parameters<Joiner>[2]): JoinOf {
  const mounts = new Map(snapshot.mounts.map((mount) => [mount.path, mount]));
  return (item) => {
    const mount = mounts.get(item.mount);
    const [joiner] = importers.flatMap(({ joins }) => joins?.[mount?.type ?? ""]?.[item.kind.path] ?? []);
    return mount && joiner?.(item, mount, run);
  };
}

const itemsByKind = new WeakMap<ImportRun["from"], ReadonlyMap<string, readonly Item[]>>();

/** Returns the selected objects of the source whose kind has this path in the mount. */
export function itemsIn({ from }: ImportRun, mount: SnapshotMount, kindPath: string): readonly Item[] {
  const selected = (): Item[] => [...from.items.values()].filter((item) => item.selected);
  const groups = itemsByKind.getOrInsertComputed(from, () =>
    Map.groupBy(selected(), (item) => item.mount + item.kind.path),
  );
  return groups.get(mount.path + kindPath) ?? [];
}

/** Returns the objects of a kind that have their secrets here, and counts a gap for each that lacks them. */
export function joinedItems(
  { run, copier, tally }: RowContext,
  mount: SnapshotMount,
  { what, kindPath }: { readonly what: string; readonly kindPath: string },
): readonly Item[] {
  return itemsIn(run, mount, kindPath).filter(({ path }) => {
    const { joined } = copier.results.get(path) ?? {};
    if (joined !== undefined) run.gaps.mended.add(path);
    if (typeof joined === "string") tally(mount).gap(what, path, joined);
    return joined === true;
  });
}

/** Returns the names that the source lists of a kind which no read shows. The caller counts them, in place of the copier. */
export function takeListed({ run, copier }: RowContext, mount: SnapshotMount, kindPath: string): readonly string[] {
  return itemsIn(run, mount, kindPath).map(({ name, path }) => {
    copier.results.set(path, { state: "default" });
    run.gaps.mended.add(path);
    return name;
  });
}

/** True in a plan for an engine that the import would mount, so that the destination cannot be asked about it. */
export function isOnlyPlanned({ plans, copier }: RowContext, { path, namespace }: SnapshotMount): boolean {
  return plans && copier.writes.get(mountItemPath({ path, namespace: namespace.path })) === "new";
}

/** Returns why an object of the source has no copy here that a secret could join, or undefined if it has one. */
export function whyNoCopy({ copier }: RowContext, item: Item): string | undefined {
  const { reason } = copier.results.get(item.path) ?? { reason: "it was not copied" };
  return reason && `its object is not the same here: ${reason}`;
}

/** Makes the importer of secrets whose rows have the paths of their objects. It counts the objects that have a secret. */
export function joining(what: string, joins: NonNullable<RowImporter["joins"]>): RowImporter {
  const understands = Object.fromEntries(Object.entries(joins).map(([type, kinds]) => [type, Object.keys(kinds)]));
  const copy = eachMount(what, async (mount, context, tally) => {
    const items = understands[mount.type]?.flatMap((kindPath) => joinedItems(context, mount, { what, kindPath })) ?? [];
    for (const join of items.map((item) => context.run.joinOf?.(item)))
      if (typeof join === "object" && Object.values(join.secrets).some((value) => value !== "")) tally.copied(what);
  });
  return { understands, joins, after: "login", copy };
}
