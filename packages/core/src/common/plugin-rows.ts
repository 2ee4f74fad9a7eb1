/** The catalog of plugins (docs/formats/plugins.md). It belongs to the root namespace, and all namespaces use it. */
import { isPluginName, JsonRow, type PluginEntry, type PluginType, type RegisteredPlugin } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { canonicalVersion, compareVersions } from "./plugin-version.ts";
import { type BarrierViews, SYSTEM_SCOPE } from "./system-scope.ts";

export type StoredVersion = Omit<RegisteredPlugin, "type" | "name" | "isPinned">;

type PluginName = Pick<PluginEntry, "type" | "name">;

export interface StoredPlugin extends PluginName {
  /** The oldest comes first. */
  readonly versions: readonly StoredVersion[];
  /** One of the versions. */
  readonly pin?: string | undefined;
}

type Views = Pick<BarrierViews, "view">;

const ROW = new JsonRow<StoredPlugin>("a plugin", { version: 1 });
/** The names have a row of their own, so that the catalog can be read without waiting for a listing. */
const NAMES_PATH = "core/plugin-names";
const NAMES = new JsonRow<{ readonly names: readonly PluginName[] }>("the names of the plugins", { version: 1 });

/** Works as `FindPlugin` describes. */
export function findPlugin(
  views: Views,
  tx: Transaction,
  type: PluginType,
  name: string,
  version?: string,
): RegisteredPlugin | undefined {
  if (!isPluginName(name)) return undefined;
  const { versions, pin } = readPlugin(views, tx, { type, name });
  const wanted = pin ?? version;
  const exactly = (text: string | undefined) => versions.find((stored) => stored.version === text);
  const found = wanted === undefined ? (exactly("") ?? versions.at(-1)) : exactly(canonicalVersion(wanted));
  return found && { type, name, ...found, isPinned: pin !== undefined };
}

/** A plugin that is not registered has no versions. */
export function readPlugin(views: Views, tx: Transaction, { type, name }: PluginName): StoredPlugin {
  return ROW.readCached(views.view(tx, SYSTEM_SCOPE), pathOf({ type, name })) ?? { type, name, versions: [] };
}

/** Yields the registered plugins, by type and name. Each step reads a row, so a request pauses between them. */
export function* listPlugins(views: Views, tx: Transaction): Generator<StoredPlugin> {
  for (const name of namesOf(views, tx)) yield readPlugin(views, tx, name);
}

/** Sorts the versions. Deletes a plugin without any. */
export function writePlugin(views: Views, tx: Transaction, plugin: StoredPlugin): void {
  const view = views.view(tx, SYSTEM_SCOPE);
  const path = pathOf(plugin);
  const versions = plugin.versions.toSorted((a, b) => compareVersions(a.version, b.version));
  const [existed, exists] = [view.get(path) !== undefined, versions.length > 0];
  if (exists) ROW.write(view, path, { ...plugin, versions });
  else view.delete(path);
  if (exists === existed) return;
  const others = namesOf(views, tx).filter((name) => pathOf(name) !== path);
  const names = exists ? [...others, { type: plugin.type, name: plugin.name }] : others;
  if (names.length === 0) view.delete(NAMES_PATH);
  else NAMES.write(view, NAMES_PATH, { names: names.toSorted((a, b) => (pathOf(a) < pathOf(b) ? -1 : 1)) });
}

function namesOf(views: Views, tx: Transaction): readonly PluginName[] {
  return NAMES.read(views.view(tx, SYSTEM_SCOPE), NAMES_PATH)?.names ?? [];
}

function pathOf({ type, name }: PluginName): string {
  return `core/plugins/${type}/${name}`;
}
