/**
 * `sys/plugins/reload`: restarts the processes of a plugin. A reload gives its entries new revisions, so it reaches each worker of
 * each node. Vault's clients also reload built-in engines, which apply each setting at once.
 */
import { findPlugin, ROOT_NAMESPACE, randomUuid, readPlugin, writePlugin } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { invalid, type LogicalResponse, PLUGIN_TYPES, refused, withWarnings } from "@strongroom/logical";
import { mountPathOf } from "../common/mount-change.ts";
import { mountEntries } from "../mounts/mount.ts";
import { isBuiltIn } from "./built-in.ts";
import { labelOf, NAME_FIELDS, type PluginName, pluginNameOf } from "./plugin-name.ts";
import { pluginOfMount } from "./plugin-users.ts";

type Services = Pick<CoreServices, "dependencies" | "mounts" | "namespaceKeys">;

/** Without a version, it stands for all. */
type Reloaded = PluginName & { readonly version?: string };

const EFFECT = { class: "session", sharesRows: "a reload changes only the revisions in a plugin's row" } as const;
const SCOPE_FIELD = {
  scope: { type: "string", description: 'Either "global" or empty. Each reload reaches all nodes.', default: "" },
} as const;

export function reloadPluginPaths(services: Services): readonly SystemPath[] {
  return [reloadBackendPath(services), reloadTypedPath(services)];
}

function reloadBackendPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "plugins/reload/backend",
    effect: EFFECT,
    access: "policy",
    fields: {
      plugin: { type: "string", description: "The name of the plugin to reload, of any type.", default: "" },
      mounts: { type: "comma-string-slice", description: "The paths of the mounts whose plugins to reload." },
      ...SCOPE_FIELD,
    },
    operations: {
      update: {
        summary: "Restart the processes of a plugin, or those of some mounts.",
        handler: async (context, fields) => {
          const name = fields.get("plugin");
          const paths = (fields.get("mounts") ?? []).map((path) => mountPathOf("secret", path));
          requireScope(fields.get("scope"));
          if (name === "" && paths.length === 0) throw invalid("plugin or mounts must be provided");
          if (name !== "" && paths.length > 0) throw invalid("plugin and mounts cannot be set at the same time");
          const plugins =
            name === ""
              ? await pluginsOfMounts(services, context, paths)
              : PLUGIN_TYPES.map((type) => ({ type, name }));
          const isUnknown = name !== "" && !plugins.some((plugin) => isKnown(services, context, plugin));
          return withWarnings(
            reload(services, context, plugins),
            isUnknown ? ["No plugin has this name, so nothing was reloaded."] : [],
          );
        },
      },
    },
    synopsis: "Reload plugins by name or by mount.",
    description:
      "Mounts that run the same version of a plugin restart together, so only the root namespace reloads a registered plugin. " +
      "Built-in engines apply each setting at once, and their reload changes nothing.",
  });
}

function reloadTypedPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "plugins/reload/:type/:name",
    effect: EFFECT,
    access: "policy",
    fields: { ...NAME_FIELDS, ...SCOPE_FIELD },
    operations: {
      update: {
        summary: "Restart the processes of a plugin in all namespaces.",
        handler: (context, fields) => {
          const named = pluginNameOf(fields);
          requireScope(fields.get("scope"));
          if (!isKnown(services, context, named)) throw refused(`${labelOf(named, "")} is not registered`);
          return reload(services, context, [named]);
        },
      },
    },
    synopsis: "Reload one plugin.",
    description: "Each node starts the plugin again, and checks its hash.",
  });
}

function isKnown(
  { dependencies, namespaceKeys }: Services,
  { transaction }: SystemContext,
  named: PluginName,
): boolean {
  return isBuiltIn(dependencies, named) || readPlugin(namespaceKeys, transaction, named).versions.length > 0;
}

function requireScope(scope: string): void {
  if (scope !== "" && scope !== "global") throw invalid('scope must be unset or "global"');
}

/** Returns the versions that the mounts run, and those that their connections to databases run. */
async function pluginsOfMounts(
  { mounts, namespaceKeys }: Services,
  { transaction: tx }: SystemContext,
  paths: readonly string[],
): Promise<readonly Reloaded[]> {
  const entries = (["secret", "auth"] as const).flatMap((kind) => mountEntries(mounts, tx, kind));
  const byPath = new Map(entries.map((entry) => [entry.path, entry]));
  const stored: Reloaded[] = [];
  for (const path of new Set(paths)) {
    await tx.pacer.step();
    const entry = byPath.get(path);
    if (entry === undefined) throw refused(`cannot fetch mount entry on "${path}"`);
    const own = pluginOfMount(entry);
    if (own !== undefined) stored.push(own);
    const mount = mounts.table(tx, "read").byPath.get(path);
    const uses = (await mount?.backend.pluginsInUse?.(mounts.storage(tx, mount))) ?? [];
    stored.push(...uses.map(({ name, version }) => ({ type: "database" as const, name, version })));
  }
  const distinct = new Map(stored.map((each) => [labelOf(each, each.version ?? ""), each]));
  return [...distinct.values()].flatMap(
    ({ type, name, version }) => findPlugin(namespaceKeys, tx, type, name, version) ?? [],
  );
}

function reload(
  { namespaceKeys }: Services,
  { transaction: tx, entropy, namespace }: SystemContext,
  plugins: readonly Reloaded[],
): LogicalResponse {
  for (const { version, ...named } of plugins) {
    const plugin = readPlugin(namespaceKeys, tx, named);
    if (plugin.versions.length === 0) continue;
    if (namespace.id !== ROOT_NAMESPACE.id)
      throw refused(
        `other namespaces may run ${labelOf(named, "")} too, so only the root namespace reloads it`,
        "root_namespace_only",
      );
    const versions = plugin.versions.map((each) =>
      version === undefined || each.version === version ? { ...each, revision: randomUuid(entropy) } : each,
    );
    writePlugin(namespaceKeys, tx, { ...plugin, versions });
  }
  return { kind: "data", data: { reload_id: randomUuid(entropy) } };
}
