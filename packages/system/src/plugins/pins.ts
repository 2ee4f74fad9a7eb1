/** `sys/plugins/pins`: one version of a plugin for all of its mounts and connections, whatever they name. */
import { listPlugins, readPlugin, writePlugin } from "@strongroom/core/common";
import {
  type CoreServices,
  defineSystemPath,
  type SystemContext,
  type SystemPath,
  type TrashKind,
} from "@strongroom/core/endpoint";
import { flatMapPaced, invalidField, nameTaken, refused } from "@strongroom/logical";
import { labelOf, NAME_FIELDS, type PluginName, pluginNameOf, pluginVersionOf } from "./plugin-name.ts";

type Services = Pick<CoreServices, "namespaceKeys">;

interface Pin extends PluginName {
  readonly version: string;
}

export function pinPaths(services: Services): readonly SystemPath[] {
  return [pinsPath(services), pinPath(services)];
}

function pinsPath({ namespaceKeys }: Services): SystemPath {
  return defineSystemPath({
    pattern: "plugins/pins",
    access: "sudo",
    operations: {
      read: {
        summary: "Show all pinned versions.",
        handler: async ({ transaction, pacer }) => {
          const pins = await flatMapPaced(pacer, listPlugins(namespaceKeys, transaction), ({ type, name, pin }) =>
            pin === undefined ? [] : [{ type, name, version: pin }],
          );
          return { kind: "data", data: { pinned_versions: pins } };
        },
      },
    },
    synopsis: "List the pinned versions of plugins.",
    description: "A pin overrides the plugin_version of each mount and connection.",
  });
}

function pinPath({ namespaceKeys }: Services): SystemPath {
  const pin = ({ transaction }: SystemContext, { version, ...named }: Pin): void => {
    const plugin = readPlugin(namespaceKeys, transaction, named);
    if (!plugin.versions.some((each) => each.version === version))
      throw refused(`${labelOf(named, version)} is not registered`);
    writePlugin(namespaceKeys, transaction, { ...plugin, pin: version });
  };
  const trash: TrashKind<Pin> = {
    noun: "pin of a plugin",
    restore(context, value) {
      if (readPlugin(namespaceKeys, context.transaction, value).pin !== undefined) throw nameTaken();
      pin(context, value);
      return {};
    },
  };
  return defineSystemPath({
    pattern: "plugins/pins/:type/:name",
    access: "sudo",
    effect: { class: "setting", sharesRows: "a plugin's row holds its versions and its pin" },
    trash,
    fields: {
      ...NAME_FIELDS,
      version: { type: "string", description: "A registered version, such as v1.2.0.", default: "" },
    },
    operations: {
      read: {
        summary: "Show the pinned version of a plugin.",
        handler: ({ transaction }, fields) => {
          const { type, name, pin: version } = readPlugin(namespaceKeys, transaction, pluginNameOf(fields));
          return version === undefined ? { kind: "not-found" } : { kind: "data", data: { type, name, version } };
        },
      },
      update: {
        summary: "Pin a version of a plugin.",
        handler: (context, fields) => {
          const version = pluginVersionOf(fields.get("version"));
          if (version === "") throw invalidField("version is missing");
          pin(context, { ...pluginNameOf(fields), version });
          return { kind: "empty" };
        },
      },
      delete: {
        summary: "Let each mount and connection run its own version again.",
        handler: ({ transaction: tx, putInTrash }, fields) => {
          const named = pluginNameOf(fields);
          const { pin: version, ...plugin } = readPlugin(namespaceKeys, tx, named);
          if (version === undefined) return { kind: "empty" };
          putInTrash?.(tx, { paths: [`plugins/pins/${named.type}/${named.name}`], value: { ...named, version } });
          writePlugin(namespaceKeys, tx, plugin);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Read, set and delete the pinned version of a plugin.",
    description: "A pin takes effect at once, in all namespaces.",
  });
}
