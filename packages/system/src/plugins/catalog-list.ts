/** `sys/plugins/catalog` and `sys/plugins/catalog/:type`: the lists of the registered and the built-in plugins. */
import { listPlugins } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import { flatMapPaced, PLUGIN_TYPES, type PluginType } from "@strongroom/logical";
import { builtInPlugins, builtInVersion } from "./built-in.ts";
import { programConditions } from "./plugin-conditions.ts";
import { NAME_FIELDS, type PluginName, pluginTypeOf } from "./plugin-name.ts";

type Services = Pick<CoreServices, "dependencies" | "namespaceKeys">;

/** Every namespace has this list, because its administrators choose from it when they mount. */
export function catalogPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "plugins/catalog",
    access: "policy",
    conditions: programConditions(services),
    operations: {
      read: {
        summary: "Show the names of all plugins by type, and each version.",
        handler: async (context) => {
          const detailed = await detailsOf(services, context);
          const names = Object.fromEntries(PLUGIN_TYPES.map((type) => [type, namesOf(detailed, type)]));
          return { kind: "data", data: { ...names, detailed } };
        },
      },
    },
    synopsis: "List the registered and the built-in plugins.",
    description: "All namespaces can mount these plugins. Only the root namespace registers one.",
  });
}

export function catalogTypePath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "plugins/catalog/:type",
    access: "sudo",
    fields: { type: NAME_FIELDS.type },
    operations: {
      list: {
        summary: "List the names of the plugins of a type.",
        handler: async (context, fields) => {
          const keys = namesOf(await detailsOf(services, context), pluginTypeOf(fields.get("type")));
          return { kind: "data", data: { keys } };
        },
      },
    },
    synopsis: "List the plugins of one type.",
    description: "The list has the built-in ones too.",
  });
}

async function detailsOf({ dependencies, namespaceKeys }: Services, { transaction, pacer }: SystemContext) {
  const registered = await flatMapPaced(pacer, listPlugins(namespaceKeys, transaction), ({ type, name, versions }) =>
    versions.map(({ version, sha256 }) => ({ type, name, version, builtin: false, sha256 })),
  );
  const builtIn = builtInPlugins(dependencies).map((plugin) => ({
    ...plugin,
    version: builtInVersion(dependencies),
    builtin: true,
    deprecation_status: "supported",
  }));
  const byName = Map.groupBy([...registered, ...builtIn], ({ type, name }) => `${type}/${name}`);
  return [...byName.keys()].sort().flatMap((key) => byName.get(key) ?? []);
}

function namesOf(plugins: readonly PluginName[], type: PluginType): string[] {
  return [...new Set(plugins.filter((plugin) => plugin.type === type).map(({ name }) => name))];
}
