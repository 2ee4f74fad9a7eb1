/** A connection whose driver is a plugin of the catalog: which plugin that is, and the settings that only it understands. */
import {
  invalidField,
  type JsonValue,
  type LogicalRequest,
  type LogicalStorage,
  type PluginSetting,
  type PluginSettings,
  type PluginUse,
  publicText,
  type RegisteredPlugin,
  type RowReader,
  refused,
} from "@strongroom/logical";
import { fromUtf8, ownMember } from "@strongroom/runtime";
import { DETAIL_FIELDS } from "./connection-fields.ts";
import { CONNECTIONS, type ConnectionRow, NEW_CONNECTION } from "./connection-row.ts";
import { PLUGINS } from "./drivers/index.ts";

/** The details that the engine reads itself. It converts them as for its own drivers. */
const ENGINE_DETAILS = ["connection_url", "username", "username_template", "skip_static_role_import_rotation"];
const MAX_SETTINGS_BYTES = 256 * 1024;
/** Hiding a shorter value, such as `true` or a port, would garble a plugin's errors. */
const MIN_SECRET_LENGTH = 6;

type Body = LogicalRequest["body"];

/** Whether a plugin gets this parameter as it was sent. Its meaning there may be another, as when `ca_cert` names a file. */
export function isPluginSetting(name: string, declared: object): boolean {
  if (Object.hasOwn(DETAIL_FIELDS, name)) return !ENGINE_DETAILS.includes(name);
  return name === "service_account_json" || !Object.hasOwn(declared, name);
}

/**
 * Returns the plugin that a connection runs after a write, or undefined for a driver of the server. A plugin with a driver's
 * name takes a connection only if the write names its version, or a new one if it is pinned.
 */
export function chosenPlugin(storage: RowReader, old: ConnectionRow, body: Body): RegisteredPlugin | undefined {
  const name = body?.get("plugin_name")?.asString() ?? old.plugin;
  const given = body?.get("plugin_version")?.asString() || undefined;
  const isSame = old !== NEW_CONNECTION && name === old.plugin;
  if (name === "" || given?.includes("+builtin")) return undefined;
  // Release 0.7.0 has stored any version for its drivers, and clients write it again.
  if (isSame && old.forwarded === undefined && (given ?? old.pluginVersion) === old.pluginVersion) return undefined;
  const found = storage.findPlugin?.("database", name, given ?? (isSame ? old.pluginVersion : undefined));
  return isSame || given !== undefined || found?.isPinned || !PLUGINS.includes(name) ? found : undefined;
}

/** Returns the members of the row that a write gives it for its plugin. Throws `LogicalError`. */
export function mergePlugin(
  storage: RowReader,
  { old, body, declared }: { readonly old: ConnectionRow; readonly body: Body; readonly declared: object },
): Pick<ConnectionRow, "pluginVersion" | "forwarded" | "move"> | undefined {
  const plugin = chosenPlugin(storage, old, body);
  const name = body?.get("plugin_name")?.asString() ?? old.plugin;
  const given = body?.get("plugin_version")?.asString() ?? "";
  if (plugin === undefined) {
    if (old.forwarded === undefined && (name === "" || PLUGINS.includes(name))) return undefined;
    if (PLUGINS.includes(name) && (name !== old.plugin || given.includes("+builtin")))
      throw refused(
        "a driver of the server cannot take over a plugin's settings: delete the connection, and write it anew",
      );
    throw notRegistered(name, given || (name === old.plugin ? old.pluginVersion : ""));
  }
  if (plugin.isPinned && given !== "" && given.replace(/^v?/, "v") !== plugin.version && given !== old.pluginVersion)
    throw refused(`the plugin ${name} is pinned to ${plugin.version}: name that version, or delete the pin`);
  const members = (body?.members() ?? []).filter(({ key }) => isPluginSetting(key, declared));
  const sent = members.map(({ key, value }) => [key, JSON.parse(fromUtf8(value.bytes())) as PluginSetting] as const);
  const all = [...new Map([...Object.entries(old.forwarded ?? {}), ...sent])];
  const forwarded = Object.fromEntries(all.filter(([, value]) => value !== null));
  if (Buffer.byteLength(JSON.stringify(forwarded)) > MAX_SETTINGS_BYTES)
    throw invalidField(`the settings of a plugin have at most ${MAX_SETTINGS_BYTES} bytes`);
  // When its pin is deleted, a connection returns to the version that it has stored.
  const keepsVersion = old.forwarded !== undefined && name === old.plugin && [old.pluginVersion, ""].includes(given);
  const move = body?.get("imported_move")?.asString() || old.move;
  return { pluginVersion: keepsVersion ? old.pluginVersion : plugin.version, forwarded, move };
}

/** Returns the plugin that a connection must run now. Throws `LogicalError` if it is not registered, or must not run. */
export function runnablePlugin(storage: RowReader, { plugin, pluginVersion, move }: ConnectionRow): RegisteredPlugin {
  const obstacle = storage.pluginObstacle?.(move);
  if (obstacle !== undefined) throw refused(obstacle);
  const found = storage.findPlugin?.("database", plugin, pluginVersion);
  if (found === undefined) throw notRegistered(plugin, pluginVersion);
  return found;
}

/** Returns all that the plugin gets besides the login, and the texts in it that may be secret. */
export function pluginSettingsOf({ details, forwarded = {} }: ConnectionRow): {
  readonly settings: PluginSettings;
  readonly secrets: readonly string[];
} {
  const { skip_static_role_import_rotation: _own, ...given } = details;
  const settings = { ...given, ...forwarded };
  const hidden = Object.entries(settings).filter(([name]) => name !== "connection_url" && !isPublic(name));
  const secrets = hidden.flatMap(([, value]) => textsIn(value)).filter(({ length }) => length >= MIN_SECRET_LENGTH);
  return { settings, secrets };
}

/** Returns the settings that a read shows, and the names of the others. Only the plugin knows which of its own are secret. */
export function shownPluginSettings(forwarded: PluginSettings): {
  readonly shown: { readonly [name: string]: JsonValue };
  readonly hidden: readonly string[];
} {
  const shown = Object.fromEntries(
    Object.entries(forwarded).flatMap(([name, value]) => {
      const text = typeof value === "string" ? publicText(ownMember(DETAIL_FIELDS, name), value) : undefined;
      const part = text ?? (isPublic(name) && typeof value !== "object" ? value : undefined);
      return part === undefined ? [] : [[name, part] as const];
    }),
  );
  return { shown, hidden: Object.keys(forwarded).filter((name) => !Object.hasOwn(shown, name)) };
}

/** Names the plugins of a mount's connections. `retired` has the settings that are kept for leases. */
export async function pluginsOfConnections(
  storage: LogicalStorage,
  retired: readonly (readonly [name: string, row: ConnectionRow])[],
): Promise<readonly PluginUse[]> {
  const use = (usedBy: string, { plugin, pluginVersion, forwarded }: ConnectionRow): readonly PluginUse[] =>
    forwarded === undefined ? [] : [{ name: plugin, version: pluginVersion, usedBy }];
  return [
    ...[...(await CONNECTIONS.all(storage))].flatMap(([name, row]) => use(`config/${name}`, row)),
    ...retired.flatMap(([name, row]) => use(`config/${name} (earlier settings, until their leases end)`, row)),
  ];
}

function isPublic(name: string): boolean {
  const schema = ownMember(DETAIL_FIELDS, name);
  return schema !== undefined && !schema.secret;
}

function textsIn(value: PluginSetting): readonly string[] {
  if (value === null) return [];
  return typeof value === "object" ? Object.values(value).flatMap(textsIn) : [String(value)];
}

function notRegistered(name: string, version: string): Error {
  const plugin = `${name.slice(0, 128)} ${version.slice(0, 128)}`.trimEnd();
  return invalidField(
    `plugin not found in the catalog: ${plugin}; register it with \`strongroom plugin register\`, ` +
      `or use one of ${PLUGINS.join(", ")}`,
  );
}
