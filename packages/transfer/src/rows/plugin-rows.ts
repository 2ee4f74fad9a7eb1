/** The rows of the mounts of plugins. Only the plugin understands them, so they move as they are. */
import { mountPathOf } from "../import/inventory.ts";
import { type Item, type Kind, put } from "../import/kind.ts";
import type { Snapshot, SnapshotMount } from "../snapshot/snapshot.ts";
import { mountItems } from "./arrivals.ts";
import { count, digestOf, Ledger, type Moved } from "./ledger.ts";
import type { RowContext, RowImporter } from "./row-importer.ts";

const WHAT = "rows of the plugin";
const [ENGINE, LOGIN] = ["plugin", "auth/plugin"];
const NOT_REHEARSED =
  "Plugins start at the cut-over, because some rotate passwords by themselves. Their mounts and connections answer no request before.";

/** No import sees the roles of a plugin, so the access check takes its logins to give any policy. */
const UNSEEN_ROLES: Kind = { what: WHAT, path: "", computesPolicies: true };

/** The `type` of a plugin's mount in the snapshot. A plugin's own name could be taken for that of an engine. */
export const PLUGIN_TYPES: readonly string[] = [ENGINE, LOGIN];

export function isOfPlugin({ type }: SnapshotMount): boolean {
  return PLUGIN_TYPES.includes(type);
}

export function withPluginTypes(snapshot: Snapshot, items: ReadonlyMap<string, Item>): Snapshot {
  const mounts = snapshot.mounts.map((mount) =>
    items.get(mount.path)?.plugin ? { ...mount, type: mount.type.startsWith("auth/") ? LOGIN : ENGINE } : mount,
  );
  return { ...snapshot, mounts };
}

export const PLUGIN_ROWS: RowImporter = {
  understands: Object.fromEntries(PLUGIN_TYPES.map((type) => [type, [""]])),
  after: "login",
  async copy(mounts, context) {
    const tally = context.tally({ path: "sys/" });
    await tally.attempt(WHAT, "sys/move/plugin-rows", async () => {
      const items = mountItems(context.run.from);
      const ledger = await Ledger.read(context, "plugin-rows");
      for (const mount of context.snapshot.mounts) {
        const item = items.get(mount.path);
        if (item === undefined || !mounts.includes(mount)) ledger.keepBelow(mount.path);
        else await context.tally(mount).attempt(WHAT, mount.path, () => copyMount(mount, item, ledger, context));
      }
      await ledger.endRest(tally, WHAT);
    });
  },
};

/** Returns what clients will notice of the plugins. */
export function pluginNotes(items: Iterable<Item>): readonly string[] {
  return [...items].some(({ plugin }) => plugin !== undefined) ? [NOT_REHEARSED] : [];
}

async function copyMount(mount: SnapshotMount, item: Item, ledger: Ledger, context: RowContext): Promise<void> {
  const tally = context.tally(mount);
  const objection = await objectionTo(mount, item, context);
  if (objection !== undefined) return tally.gap(WHAT, mount.path, objection);
  await followSettings(item, context);
  const bar = context.progress(`Copying the rows of ${mount.path}`, mount.rows.count());
  await ledger.put(rowsOf(mount), (_row, outcome) => {
    count(tally, WHAT, mount.path, outcome);
    bar.add();
  });
  bar.end();
}

async function objectionTo(mount: SnapshotMount, item: Item, context: RowContext): Promise<string | undefined> {
  if (item.plugin?.obstacle !== undefined) return item.plugin.obstacle;
  if (mount.type !== LOGIN) return undefined;
  const hazard = await context.accessCheck.objection({ ...item, kind: UNSEEN_ROLES, mount: mountPathOf(item) });
  return hazard && `its logins might grant more than at the source, because ${hazard}`;
}

/** The source may have upgraded the plugin since the mount was copied, or changed its options. Both decide how it reads its rows. */
async function followSettings({ path, body, plugin }: Item, { run, copier, plans }: RowContext): Promise<void> {
  if (plans || copier.writes.get(path) === "new" || run.record.get(path)?.created === undefined) return;
  await put(run.target, `${path}/tune`, { plugin_version: plugin?.version, options: body["options"] ?? {} });
}

function* rowsOf({ namespace, path, entry, rows }: SnapshotMount): Generator<Moved> {
  const [uuid, backendUuid] = [entry.text("uuid"), entry.text("backend_aware_uuid")];
  const mount = path.slice(namespace.path.length);
  for (const row of rows.all()) {
    const value = row.bytes().toString("base64");
    yield {
      // A key may be a credential.
      name: path + digestOf(uuid, row.path),
      namespace: namespace.path,
      digest: digestOf(uuid, value),
      body: () => ({ mount, backend_uuid: backendUuid, key: row.path, value }),
    };
  }
}
