/** What a stored connection leads to. Stored settings must be read even if a write would refuse them. */
import { LogicalError, type TextPlace } from "@strongroom/logical";
import { RetiredSettings } from "../common/retired-settings.ts";
import { CONNECTIONS, type ConnectionRow, NEW_CONNECTION, settingsOf } from "./connection-row.ts";
import type { Account, ConnectionSettings, DatabaseDriver } from "./driver.ts";
import { HIDDEN } from "./drivers/connection-string.ts";
import { driverOf } from "./drivers/index.ts";

export const RETIRED: RetiredSettings<ConnectionRow> = new RetiredSettings<ConnectionRow>({
  read: (storage, name) => CONNECTIONS.read(storage, name),
  serverOf: (row) => accountOf(row).servers.toSorted().join(","),
});

/** Returns the account with this name on the connection's server, by default the one that the connection logs in as. */
export function accountOf(row: ConnectionRow, username?: string): Account {
  return parsed(row, (driver, settings) => driver.accountOf(settings, username)) ?? { servers: [], username: "" };
}

export function isSameAccount(a: Account, b: Account): boolean {
  return a.username === b.username && a.servers.some((server) => b.servers.includes(server));
}

/** Returns `connection_url` without passwords. One that the driver cannot read is hidden as a whole. */
export function shownUrl(row: ConnectionRow): string {
  return redacted(row) ?? HIDDEN;
}

/** Whether `connection_url` has a password of its own, which a rotation would not replace. */
export function hasPasswordInUrl(row: ConnectionRow): boolean {
  const url = String(row.details["connection_url"] ?? "");
  return url !== "" && (driverOf(row).hasPassword?.(url) ?? shownUrl(row) !== url);
}

/** The public part of a `connection_url`, as the driver of the connection reads it. That is at least the servers that it dials. */
export function publicUrl(url: string, { field }: TextPlace): string | undefined {
  const details = { connection_url: url, username: field("username") || HIDDEN };
  const row = { ...NEW_CONNECTION, plugin: field("plugin_name") ?? "", details };
  const shown = redacted(row);
  const servers = shown === HIDDEN ? accountOf(row).servers : [];
  return servers.length === 0 ? shown : `${HIDDEN}@${servers.join(",")}`;
}

function redacted(row: ConnectionRow): string | undefined {
  return parsed(row, (driver, settings) => {
    driver.accountOf(settings);
    return driver.redact(settings.connectionUrl);
  });
}

function parsed<T>(
  row: ConnectionRow,
  read: (driver: DatabaseDriver, settings: ConnectionSettings) => T,
): T | undefined {
  try {
    // Nothing is opened with these settings.
    return read(driverOf(row), settingsOf({ name: "", row, mount: { mayUseNodeCredentials: true } }));
  } catch (error) {
    if (error instanceof LogicalError) return undefined;
    throw error;
  }
}
