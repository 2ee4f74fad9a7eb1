/** Judges the settings of a connection without a mount and without a database, as the plan of an import needs to. */
import { LogicalError } from "@strongroom/logical";
import { DETAIL_FIELDS } from "./connection-fields.ts";
import { type ConnectionDetails, checkConnection, NEW_CONNECTION } from "./connection-row.ts";
import { PLUGINS } from "./drivers/index.ts";

/** False for a `plugin_name` that only a plugin can serve. */
export function hasDriver(pluginName: string): boolean {
  return PLUGINS.includes(pluginName);
}

/** Returns the reason for which a new mount refuses these fields of `config/:name`, or undefined. */
export function connectionRefusal(name: string, fields: Readonly<Record<string, unknown>>): string | undefined {
  const given = Object.entries(fields).filter(
    ([field, value]) => Object.hasOwn(DETAIL_FIELDS, field) && value !== null,
  );
  const text = (field: string): string => (typeof fields[field] === "string" ? fields[field] : "");
  const row = {
    ...NEW_CONNECTION,
    plugin: text("plugin_name"),
    password: text("password"),
    details: Object.fromEntries(given) as ConnectionDetails,
  };
  try {
    checkConnection({ name, row, mount: {} });
    return undefined;
  } catch (error) {
    if (error instanceof LogicalError) return error.message;
    throw error;
  }
}
