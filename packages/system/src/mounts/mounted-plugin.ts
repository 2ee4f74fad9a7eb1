/** Chooses the plugin of a mount from the catalog, when it is enabled or tuned. */
import { findPlugin, importHere, isBuiltInVersion, randomUuid } from "@strongroom/core/common";
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import {
  CUBBYHOLE_MOUNT,
  IDENTITY_MOUNT,
  isAuthMount,
  type MountEntry,
  type MountedPlugin,
  SYSTEM_MOUNT,
  TOKEN_MOUNT,
} from "@strongroom/core/mounts";
import { presumedPaths } from "@strongroom/core/plugins";
import { invalid, type PluginPaths, type RegisteredPlugin, refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { chosenId } from "../common/chosen-id.ts";
import type { MountCategory } from "../common/mount-change.ts";

type Services = Pick<CoreServices, "mounts" | "namespaceKeys">;

const SERVED_BY_CORE = [SYSTEM_MOUNT, TOKEN_MOUNT, IDENTITY_MOUNT, CUBBYHOLE_MOUNT].map(({ type }) => type);

const USES = [
  ["secret", "mount it with `secrets enable`"],
  ["auth", "mount it with `auth enable`"],
  ["database", "name it as plugin_name of a connection of the database engine"],
] as const;

export interface PluginWish {
  readonly category: MountCategory;
  readonly name: string;
  /** Empty if the client names none. */
  readonly version: string;
  /** The UUID of the backend at Vault, for a mount that a move brings. */
  readonly importedUuid: string | undefined;
}

/** What the leader has learnt by starting a program. */
export interface Trial {
  readonly sha256: string;
  readonly paths: PluginPaths;
}

/**
 * Returns undefined for a built-in or unknown type. A built-in type keeps its meaning unless a version, a pin or a move selects
 * the plugin of its name. Throws `LogicalError`.
 */
export function choosePlugin(services: Services, context: SystemContext, wish: PluginWish): MountedPlugin | undefined {
  const { transaction: tx, entropy } = context;
  const { category, name } = wish;
  const importedUuid = chosenId(context, wish.importedUuid) || undefined;
  if (SERVED_BY_CORE.includes(name) || isBuiltInVersion(wish.version)) return undefined;
  const isSelected = wish.version !== "" || importedUuid !== undefined;
  const program = isSelected
    ? requirePlugin(services, tx, wish)
    : findPlugin(services.namespaceKeys, tx, category, name);
  if (program === undefined) {
    if (!services.mounts.isBuiltIn(category, name)) refuseOtherType(services, tx, name);
    return undefined;
  }
  if (!isSelected && !program.isPinned && services.mounts.isBuiltIn(category, name)) return undefined;
  const running = { version: program.version, sha256: program.sha256, paths: presumedPaths(category) };
  const plugin = { name, version: program.version, backendUuid: importedUuid ?? randomUuid(entropy), running };
  if (importedUuid === undefined) return plugin;
  const move = importHere(services.namespaceKeys, tx);
  if (move?.state !== "open") throw refused("imported_backend_uuid needs an open move into this namespace");
  return { ...plugin, move: move.id };
}

/** Returns a new mount with the paths of its plugin, or undefined if that must be tried first. A move starts no program. */
export function withTrial(entry: MountEntry, trial: Trial | undefined): MountEntry | undefined {
  const { plugin } = entry;
  if (plugin === undefined || plugin.move !== undefined) return entry;
  if (trial?.sha256 !== plugin.running.sha256) return undefined;
  return { ...entry, plugin: { ...plugin, running: { ...plugin.running, paths: trial.paths } } };
}

/** Returns the mount with another version of its plugin. Throws `LogicalError`. */
export function withPluginVersion(services: Services, tx: Transaction, entry: MountEntry, version: string): MountEntry {
  const { plugin } = entry;
  if (version === "" || version === plugin?.version) return entry;
  if (isBuiltInVersion(version) !== (plugin === undefined)) {
    throw invalid(
      "a mount cannot change between a built-in engine and a plugin, which store other rows: enable a new one",
    );
  }
  if (plugin === undefined) return entry;
  const category = isAuthMount(entry) ? "auth" : "secret";
  const program = requirePlugin(services, tx, { category, name: plugin.name, version });
  return { ...entry, plugin: { ...plugin, version: program.version } };
}

/** Throws `LogicalError` if the name is that of a plugin of another type. */
function refuseOtherType({ namespaceKeys }: Services, tx: Transaction, name: string): void {
  for (const [type, use] of USES) {
    if (findPlugin(namespaceKeys, tx, type, name) === undefined) continue;
    throw refused(`the plugin ${name} is registered with the type ${type}: ${use}`);
  }
}

function requirePlugin(
  { namespaceKeys }: Services,
  tx: Transaction,
  { category, name, version }: Omit<PluginWish, "importedUuid">,
): RegisteredPlugin {
  const program = findPlugin(namespaceKeys, tx, category, name, version);
  if (program === undefined) throw refused(`plugin not found in the catalog: ${`${name} ${version}`.trim()}`);
  if (program.isPinned && version !== "" && ![version, `v${version}`].includes(program.version)) {
    throw refused(`the plugin ${name} is pinned to ${program.version}: leave plugin_version out, or change the pin`);
  }
  return program;
}
