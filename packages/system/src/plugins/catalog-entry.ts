/** `sys/plugins/catalog/:type/:name`: registers, shows and deletes one version of a plugin. */
import { isDeepStrictEqual } from "node:util";
import { isBuiltInVersion, listPlugins, randomUuid, readPlugin, writePlugin } from "@strongroom/core/common";
import {
  type CoreServices,
  defineSystemPath,
  type SystemContext,
  type SystemPath,
  type TrashKind,
} from "@strongroom/core/endpoint";
import { flatMapPaced, nameTaken, refused, unsupported, withWarnings } from "@strongroom/logical";
import { clusterVersionOf, VERSION_OF } from "@strongroom/storage";
import { builtInVersion, isBuiltIn } from "./built-in.ts";
import { labelOf, NAME_FIELDS, type PluginName, pluginNameOf, pluginVersionOf } from "./plugin-name.ts";
import { requireUnused } from "./plugin-users.ts";
import { REGISTRATION_FIELDS, type Registration, registrationOf } from "./registration.ts";

type Services = Pick<
  CoreServices,
  "dependencies" | "leases" | "mounts" | "namespaceKeys" | "namespaces" | "trashedPlaces"
>;

interface TrashedPlugin extends PluginName {
  readonly registration: Registration;
}

const LOCAL_FILE = "Put the program into plugin_directory on each node.";
/** Each list of conditions reads all entries. */
const MAX_ENTRIES = 500;

export function catalogEntryPath(services: Services): SystemPath {
  const { dependencies, namespaceKeys } = services;
  return defineSystemPath({
    pattern: "plugins/catalog/:type/:name",
    access: "sudo",
    effect: "setting",
    rewrite: "whole",
    // A read spells the version in its canonical form.
    comparison: { selectedBy: ["version"], uncompared: ["version"] },
    trash: trashedPluginKind(services),
    fields: {
      ...NAME_FIELDS,
      ...REGISTRATION_FIELDS,
      oci_image: unsupported("string", LOCAL_FILE),
      runtime: unsupported("string", LOCAL_FILE),
      download: unsupported("bool", LOCAL_FILE),
    },
    operations: {
      read: {
        summary: "Show a version of a plugin, without its variables.",
        handler: ({ transaction }, fields) => {
          const [named, version] = [pluginNameOf(fields), pluginVersionOf(fields.get("version"))];
          const { name } = named;
          const stored = readPlugin(namespaceKeys, transaction, named).versions.find(
            (each) => each.version === version,
          );
          if (stored !== undefined) {
            const { command, args, sha256 } = stored;
            return { kind: "data", data: { name, version, command, args, sha256, builtin: false } };
          }
          if (!isBuiltIn(dependencies, named) || !["", builtInVersion(dependencies)].includes(version))
            return { kind: "not-found" };
          const builtIn = { command: "", args: [], sha256: "", builtin: true, deprecation_status: "supported" };
          return { kind: "data", data: { name, version: builtInVersion(dependencies), ...builtIn } };
        },
      },
      update: {
        summary: "Register a version of a plugin. This node must have its program.",
        prepare: async (_context, fields) => {
          pluginNameOf(fields);
          const fault = await dependencies.process.faultOfProgram(registrationOf(fields));
          if (fault !== undefined) throw refused(`the plugin cannot be registered: ${fault}`);
        },
        handler: async (context, fields) => {
          await register(services, context, pluginNameOf(fields), registrationOf(fields));
          return { kind: "empty" };
        },
      },
      delete: {
        summary: "Delete a version of a plugin that nothing uses.",
        handler: async (context, fields) => {
          const version = pluginVersionOf(fields.get("version"));
          return withWarnings({ kind: "empty" }, await deregister(services, context, pluginNameOf(fields), version));
        },
      },
    },
    synopsis: "Register, read and delete plugins.",
    description:
      "A plugin runs as the server's user, and is trusted as the node is. Registering a version again with other values restarts its " +
      "processes. A plugin with the name of a built-in one runs only where plugin_version or a pin selects it.",
  });
}

async function register(
  { namespaceKeys }: Services,
  { transaction: tx, entropy, pacer }: SystemContext,
  named: PluginName,
  registration: Registration,
): Promise<void> {
  if (clusterVersionOf(tx) < VERSION_OF.plugins) throw refused("plugins need all members upgraded", "older_cluster");
  const plugin = readPlugin(namespaceKeys, tx, named);
  const before = plugin.versions.find(({ version }) => version === registration.version);
  // A tool that applies its configuration again must not restart the plugin.
  if (before !== undefined && isDeepStrictEqual(before, { ...registration, revision: before.revision })) return;
  const entries = await flatMapPaced(pacer, listPlugins(namespaceKeys, tx), ({ versions }) => versions);
  if (before === undefined && entries.length >= MAX_ENTRIES)
    throw refused(`the catalog is full with ${MAX_ENTRIES} entries: deregister versions that nothing uses`);
  const others = plugin.versions.filter((each) => each !== before);
  writePlugin(namespaceKeys, tx, {
    ...plugin,
    versions: [...others, { ...registration, revision: randomUuid(entropy) }],
  });
}

/** Returns warnings. */
async function deregister(
  services: Services,
  { transaction: tx, putInTrash }: SystemContext,
  named: PluginName,
  version: string,
): Promise<readonly string[]> {
  if (isBuiltInVersion(version)) throw refused("a built-in plugin cannot be deregistered");
  const plugin = readPlugin(services.namespaceKeys, tx, named);
  const stored = plugin.versions.find((each) => each.version === version);
  if (stored === undefined) {
    // Success would make a client that has forgotten the version believe that the plugin is gone.
    if (version !== "" || plugin.versions.length === 0) return [];
    const versions = plugin.versions.map((each) => each.version).join(", ");
    throw refused(`${labelOf(named, "")} has no entry without a version: name one of ${versions}`);
  }
  const warnings = await requireUnused(services, tx, plugin, version);
  const { revision: _, ...registration } = stored;
  const value: TrashedPlugin = { ...named, registration };
  // A connection that is written meanwhile is not seen. Its requests then name the missing entry, which the trash keeps.
  services.dependencies.barrier.answeredList(tx);
  putInTrash?.(tx, { paths: [`plugins/catalog/${named.type}/${named.name}`], value });
  writePlugin(services.namespaceKeys, tx, { ...plugin, versions: plugin.versions.filter((each) => each !== stored) });
  return warnings;
}

function trashedPluginKind(services: Services): TrashKind<TrashedPlugin> {
  return {
    noun: "plugin",
    async restore(context, { registration, ...named }) {
      const { versions } = readPlugin(services.namespaceKeys, context.transaction, named);
      if (versions.some(({ version }) => version === registration.version)) throw nameTaken();
      await register(services, context, named, registration);
      return {};
    },
  };
}
