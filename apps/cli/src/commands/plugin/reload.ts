/** The command `plugin reload`. */
import { LocalError } from "../../errors.ts";
import { printDone, printWarnings } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { PLUGIN_TYPES, pluginTypeOf } from "./catalog.ts";

export const pluginReload: Command = defineApiCommand({
  description: `Restarts the processes of a plugin on all nodes. A new version, a pin and a changed registration need no reload.

  strongroom plugin reload -type=secret -plugin=consul
  strongroom plugin reload -mounts=consul/,auth/portal/`,
  flags: {
    plugin: { kind: "string", value: "NAME", help: "The plugin to reload." },
    type: {
      kind: "string",
      value: "TYPE",
      values: PLUGIN_TYPES,
      help: "The type of that plugin: auth, database or secret.",
      default: "all",
    },
    mounts: { kind: "list", value: "PATH", help: "Reload the plugins of these mounts instead." },
    scope: { kind: "string", hasNoEffect: true, help: "Accepted for Vault's scripts: each reload reaches all nodes." },
  },
  async run(context, { connect, flags: { plugin, type, mounts, scope }, format }) {
    if ((plugin === undefined) === (mounts.length === 0)) throw new LocalError("Give either -plugin or -mounts.");
    if (plugin === undefined && type !== undefined) throw new LocalError("-type needs -plugin.");
    const body = await (type === undefined
      ? connect().put("sys/plugins/reload/backend", { plugin, mounts: mounts.join(","), scope })
      : connect().put(`sys/plugins/reload/${pluginTypeOf(type)}/${plugin}`, { scope }));
    printWarnings(context, body);
    const subject = plugin === undefined ? `mounts: ${mounts.join(", ")}` : `plugin: ${plugin}`;
    return printDone(context, format, `Success! Reloaded ${subject}`);
  },
});
