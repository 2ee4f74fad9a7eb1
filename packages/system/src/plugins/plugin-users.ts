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

type Services = Pick<CoreServices, "leases" | "mounts" | "namespaces" | "trashedPlaces">;

/** A mount that is `revoking` was disabled, and still has leases. */
type MountState = "enabled" | "revoking" | "trashed";

interface PlacedMount {
  readonly namespace: Namespace;
  readonly entry: MountEntry;
  readonly state: MountState;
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
 * removed. Returns a warning about the users that lie in the trash.
 */
export async function requireUnused(
  services: Services,
  tx: Transaction,
  plugin: StoredPlugin,
  version: string,
): Promise<readonly string[]> {
  const label = labelOf(plugin, version);
  if (plugin.pin === version)
    throw refused(`${label} is pinned: delete sys/plugins/pins/${plugin.type}/${plugin.name} first`, "in_use");
  const users: Record<MountState, string[]> = { enabled: [], revoking: [], trashed: [] };
  for (const placed of await allMounts(services, tx)) {
    await tx.pacer.step();
    const below = await usersIn(services, tx, placed, { ...plugin, version });
    users[placed.state].push(...below.map((user) => placed.namespace.path + placed.entry.path + user));
  }
  const { enabled, revoking, trashed } = users;
  if (enabled.length > 0)
    throw refused(`${label} is in use by ${listOf(enabled)}: give each another plugin_version, or delete it`, "in_use");
  if (revoking.length > 0)
    throw refused(
      `${label} must still revoke leases of ${listOf(revoking)}: repeat the request when they are gone`,
      "in_use",
    );
  return trashed.length === 0
    ? []
    : [`The trash has ${listOf(trashed)}, which will need ${label} again after a restore.`];
}

function listOf(users: readonly string[]): string {
  const more = users.length > SHOWN_USERS ? ` and ${users.length - SHOWN_USERS} more` : "";
  return users.slice(0, SHOWN_USERS).join(", ") + more;
}

/** Returns paths below the mount. The empty one is the mount itself. */
async function usersIn(
  { mounts }: Services,
  tx: Transaction,
  { namespace, entry, state, open }: PlacedMount,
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
  if (isBehindSeal(namespace) && state === "trashed") return [];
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
async function allMounts(
  { leases, mounts, namespaces, trashedPlaces }: Services,
  tx: Transaction,
): Promise<readonly PlacedMount[]> {
  const all = mounts.all(tx, "write");
  const known = new Map((await trashedPlaces.namespaces(tx, ROOT_NAMESPACE)).map((each) => [each.id, each]));
  const placed: PlacedMount[] = [];
  const add = (entry: MountEntry, state: MountState): void => {
    // A namespace that is being erased is no longer listed, but its leases may still need the plugin.
    const namespace = known.get(ownerId(entry)) ?? namespaces.tree(tx, "read").ownerOf(entry);
    const open = () => all.trashed(entry.uuid) ?? all.of(ownerId(entry)).byUuid.get(entry.uuid);
    if (namespace !== undefined) placed.push({ namespace, entry, state, open });
  };
  for (const { state } of all.entries.parts) {
    for (const entry of state.mounts) add(entry, "enabled");
    for (const entry of state.trashed) add(entry, "trashed");
    // The tokens of a login end without its plugin.
    for (const entry of state.closing.filter((each) => !isAuthMount(each))) {
      await tx.pacer.step();
      if ((await leases.rows.view(tx, entry.uuid).walk("", { limit: 1 })).length > 0) add(entry, "revoking");
    }
  }
  return placed;
}
