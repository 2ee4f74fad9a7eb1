/** The command `plugin list`. */
import { FORMAT_FLAG } from "../../output/format.ts";
import { display, print, table } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";
import { PLUGIN_TYPES, pluginTypeOf } from "./catalog.ts";

interface ListedPlugin {
  readonly type: string;
  readonly name: string;
  readonly version: string;
  readonly sha256?: string;
}

export const pluginList: Command = defineApiCommand({
  usage: "[options] [TYPE]",
  description: `Lists each version of the registered and the built-in plugins. TYPE is auth, database or secret.

  strongroom plugin list database`,
  flags: { ...FORMAT_FLAG, detailed: { kind: "switch", help: "Also show the hashes." } },
  async run(context, { connect, flags, format, positional: [only] }) {
    const types = only === undefined ? PLUGIN_TYPES : [pluginTypeOf(only)];
    const { data } = await connect().get("sys/plugins/catalog");
    const details = ((data?.["detailed"] ?? []) as readonly ListedPlugin[]).filter(({ type }) => types.includes(type));
    const namesOf = (wanted: string) => [
      ...new Set(details.filter(({ type }) => type === wanted).map(({ name }) => name)),
    ];
    const header = ["Name", "Type", "Version", ...(flags.detailed ? ["SHA-256"] : [])];
    const rows = details.map(({ name, type, version, sha256 }) =>
      [name, type, version, sha256].slice(0, header.length).map(display),
    );
    const body = { types: Object.fromEntries(types.map((type) => [type, namesOf(type)])), details };
    return print(context, format, { body, table: () => table(header, rows) });
  },
});
