/** Finds the mounts and the database connections that need a version of a plugin, in all namespaces. */
import {
  inNamespaceAsync,
  isBehindSeal,
  type Namespace,
  ownerId,
  ROOT_NAMESPACE,
  type StoredPlugin,
} from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { isAuthMount, type Mount, type MountEntry } from "@strongroom/core/mounts";
import { refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { labelOf, type PluginName } from "./plugin-name.ts";

type Services = Pick<CoreServices, "mounts" | "trashedPlaces">;

interface PlacedMount {
  readonly namespace: Namespace;
  readonly entry: MountEntry;
  /** Follows the path in a message. */
  readonly note: string;
  readonly open: () => Mount | undefined;
}

const SHOWN_USERS = 5;

/** Returns the plugin that a mount runs, with the version that its entry has stored. */
export function pluginOfMount(entry: MountEntry): (PluginName & { readonly version: string }) | undefined {
  const { plugin } = entry;
  return plugin && { type: isAuthMount(entry) ? "auth" : "secret", name: plugin.name, version: plugin.version };
}

/**
 * Throws `LogicalError` if the version is pinned or in use. A version that a pin overrides is still in use, since the pin can be
 * removed.
 */
export async function requireUnused(
  services: Services,
  tx: Transaction,
  plugin: StoredPlugin,
  version: string,
): Promise<void> {
  const label = labelOf(plugin, version);
  if (plugin.pin === version)
    throw refused(`${label} is pinned: delete sys/plugins/pins/${plugin.type}/${plugin.name} first`, "in_use");
  const users: string[] = [];
  for (const placed of await allMounts(services, tx)) {
    await tx.pacer.step();
    const path = placed.namespace.path + placed.entry.path;
    const below = await usersIn(services, tx, placed, { ...plugin, version });
    users.push(...below.map((user) => path + user + placed.note));
  }
  if (users.length === 0) return;
  const more = users.length > SHOWN_USERS ? ` and ${users.length - SHOWN_USERS} more` : "";
  const remedy =
    "Give each another plugin_version, or delete it. `strongroom trash purge` erases what lies in the trash";
  throw refused(`${label} is in use by ${users.slice(0, SHOWN_USERS).join(", ")}${more}. ${remedy}`, "in_use");
}

/** Returns paths below the mount. The empty one is the mount itself. */
async function usersIn(
  { mounts }: Services,
  tx: Transaction,
  { namespace, entry, open }: PlacedMount,
  wanted: PluginName & { readonly version: string },
): Promise<readonly string[]> {
  const isWanted = ({ name, version }: { readonly name: string; readonly version: string }) =>
    name === wanted.name && version === wanted.version;
  if (wanted.type !== "database") {
    const own = pluginOfMount(entry);
    return own?.type === wanted.type && isWanted(own) ? [""] : [];
  }
  const mount = open();
  if (mount?.backend.pluginsInUse === undefined) return [];
  if (isBehindSeal(namespace))
    throw refused(
      `the connections of ${namespace.path}${entry.path} may use the plugin: unseal that namespace first`,
      "in_use",
    );
  const uses = await inNamespaceAsync(tx, namespace, async () =>
    mount.backend.pluginsInUse?.(mounts.storage(tx, mount)),
  );
  return (uses ?? []).filter(isWanted).map(({ usedBy }) => usedBy);
}

/** The transaction then conflicts with a change of any mount. */
async function allMounts({ mounts, trashedPlaces }: Services, tx: Transaction): Promise<readonly PlacedMount[]> {
  const all = mounts.all(tx, "write");
  const namespaces = new Map((await trashedPlaces.namespaces(tx, ROOT_NAMESPACE)).map((each) => [each.id, each]));
  const placed = (entries: readonly MountEntry[], note: string, open: (entry: MountEntry) => Mount | undefined) =>
    entries.flatMap((entry) => {
      const namespace = namespaces.get(ownerId(entry));
      return namespace === undefined ? [] : [{ namespace, entry, note, open: () => open(entry) }];
    });
  const listed = (entry: MountEntry) => all.of(ownerId(entry)).byUuid.get(entry.uuid);
  return all.entries.parts.flatMap(({ state }) => [
    ...placed(state.mounts, "", listed),
    ...placed(state.trashed, " (in the trash)", ({ uuid }) => all.trashed(uuid)),
    ...placed(
      state.closing.filter(({ uuid }) => all.entries.trashed(uuid) === undefined),
      " (until its leases are revoked)",
      listed,
    ),
  ]);
}
