/** What the commands of `plugin` share: the types and the paths of the catalog. */
import { LocalError } from "../../errors.ts";
import type { FlagsOf } from "../../input/flags.ts";

export const PLUGIN_TYPES: readonly string[] = ["auth", "database", "secret"];

export const VERSION_FLAG: FlagsOf<"version", "string"> = {
  version: {
    kind: "string",
    value: "VERSION",
    help: "The plugin's semantic version, such as v1.2.0.",
    default: "the entry without a version",
  },
};

/** Throws `LocalError`. */
export function pluginTypeOf(text: string): string {
  if (PLUGIN_TYPES.includes(text)) return text;
  throw new LocalError(`${JSON.stringify(text)} is no type of plugin. Give auth, database or secret.`);
}

/** Returns the path of the plugin that the arguments TYPE and NAME mean. */
export function entryPath([type = "", name = ""]: readonly string[]): string {
  return `sys/plugins/catalog/${pluginTypeOf(type)}/${name}`;
}
