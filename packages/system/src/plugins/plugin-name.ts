/** The fields that name a plugin and its version, for all endpoints of the catalog. */
import { canonicalVersion } from "@strongroom/core/common";
import { invalidField, isPluginName, PLUGIN_TYPES, type PluginEntry, type PluginType } from "@strongroom/logical";

export type PluginName = Pick<PluginEntry, "type" | "name">;

export const NAME_FIELDS = {
  type: { type: "string", description: "The plugin's type: auth, database or secret." },
  name: {
    type: "string",
    description: "The plugin's name, which mounts give as their type, and connections as plugin_name.",
  },
} as const;

/** Throws `LogicalError`. */
export function pluginTypeOf(text: string | undefined): PluginType {
  const type = PLUGIN_TYPES.find((each) => each === text);
  if (type === undefined) throw invalidField("the type of a plugin is auth, database or secret");
  return type;
}

/** Throws `LogicalError`. */
export function pluginNameOf(fields: { get(name: "type" | "name"): string | undefined }): PluginName {
  const [type, name = ""] = [pluginTypeOf(fields.get("type")), fields.get("name")];
  if (!isPluginName(name))
    throw invalidField(
      "the name of a plugin has up to 128 letters, digits and the characters _ . -, and begins with neither . nor -",
    );
  return { type, name };
}

/** Returns the canonical spelling. Throws `LogicalError`. */
export function pluginVersionOf(text: string): string {
  const version = canonicalVersion(text);
  if (version === undefined) throw invalidField("version is not a semantic version, such as v1.2.0");
  return version;
}

/** Names an entry in messages: `secret/consul v1.2.0`. */
export function labelOf({ type, name }: PluginName, version: string): string {
  return `${type}/${name} ${version}`.trimEnd();
}
