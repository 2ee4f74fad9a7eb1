/** The stored configuration of a connection: `config/NAME`. */
import {
  type LogicalStorage,
  type MountInfo,
  matchesGlob,
  NamedRows,
  type PluginSettings,
  type RowReader,
  refused,
} from "@strongroom/logical";
import { type Entropy, orUndefined, toHex } from "@strongroom/runtime";
import type { ConnectionSettings } from "./driver.ts";
import { driverOf } from "./drivers/index.ts";

export interface ConnectionRow {
  readonly plugin: string;
  readonly pluginVersion: string;
  /** Present if `plugin` is one of the catalog: the settings that only it understands, as the client has sent them. */
  readonly forwarded?: PluginSettings | undefined;
  /** The ID of the move that has brought a plugin's connection. The plugin does not run before the cut-over of that move. */
  readonly move?: string | undefined;
  /** Names or patterns with `*`. */
  readonly allowedRoles: readonly string[];
  readonly rootRotationStatements: readonly string[];
  readonly passwordPolicy: string;
  /** Fields for the database that the client has set, by their names in the API, without the password. */
  readonly details: ConnectionDetails;
  /** Absent if the details were last changed by 0.7.0 or earlier. Read them through `detailsOf`. */
  readonly hasCurrentDefaults?: true;
  readonly password: string;
  /** A rotation of the password that has begun. The database has either password until it is completed. */
  readonly rotation?: RootRotation;
  /** The last write of a client has not tried the settings. */
  readonly unverified?: boolean;
  /** Changes with each write, so that every worker opens its connections again. */
  readonly revision: string;
}

export interface NamedConnection {
  readonly name: string;
  readonly row: ConnectionRow;
}

interface RootRotation {
  readonly password: string;
  /** Until then the request that began it may still change the password. */
  readonly busyUntilMs: number;
  /** Another server has begun it, and may still undo it. So only the next rotation here completes it. */
  readonly isImported?: true;
}

export type ConnectionDetails = Readonly<Record<string, string | number | boolean>>;

export const NEW_CONNECTION: ConnectionRow = {
  plugin: "",
  pluginVersion: "",
  allowedRoles: [],
  rootRotationStatements: [],
  passwordPolicy: "",
  details: {},
  hasCurrentDefaults: true,
  password: "",
  revision: "",
};

export const CONNECTIONS: NamedRows<ConnectionRow> = new NamedRows({
  folder: "config/",
  noun: "connection",
  format: 1,
  cached: true,
});

/** Reads a connection. Throws `LogicalError` if the connection is not configured. */
export function requireConnection(storage: RowReader, name: string): ConnectionRow {
  const row = CONNECTIONS.read(storage, name);
  if (row !== undefined) return row;
  throw refused(`failed to find entry for connection with name: ${JSON.stringify(name)}`);
}

/** Stores the row with a new revision. */
export function writeConnection(
  { storage, entropy }: { readonly storage: LogicalStorage; readonly entropy: Entropy },
  name: string,
  row: Omit<ConnectionRow, "revision">,
): void {
  CONNECTIONS.write(storage, name, { ...row, revision: toHex(entropy.bytes(8)) });
}

/** Throws `LogicalError` unless the connection may be used for the role. */
export function requireAllowed(row: ConnectionRow, role: string): void {
  if (row.allowedRoles.some((pattern) => matchesGlob(pattern, role))) return;
  throw refused(`${JSON.stringify(role)} is not an allowed role: add it to allowed_roles of its connection`);
}

/** Throws `LogicalError` if the driver refuses the settings. */
export function checkConnection({ row, ...place }: Parameters<typeof settingsOf>[0]): void {
  // A wrong port or consistency only makes connections fail.
  const details = { ...row.details, ...(Number(row.details["port"]) > 0 && { port: 1 }), consistency: "" };
  driverOf(row).check(settingsOf({ ...place, row: { ...row, details } }));
}

/** Returns the details, with the fields that keep the behaviour of a connection from an earlier release. */
export function detailsOf(row: ConnectionRow): ConnectionDetails {
  if (row.hasCurrentDefaults) return row.details;
  const stored = settingsOf({
    name: "",
    row: { ...row, hasCurrentDefaults: true },
    mount: { mayUseNodeCredentials: true },
  });
  // Settings that the driver refuses open no connection.
  return { ...row.details, ...orUndefined(() => driverOf(row).earlierDetails?.(stored)) };
}

const MAX_OPEN = 4;

/** The settings for the driver. `password` replaces the stored one. */
export function settingsOf(
  { name, row, mount }: NamedConnection & { readonly mount: Pick<MountInfo, "mayUseNodeCredentials"> },
  password: string = row.password,
): ConnectionSettings {
  const details = detailsOf(row);
  const text = (field: string): string => String(details[field] ?? "");
  const maxOpen = Number(details["max_open_connections"] ?? 0);
  const max = maxOpen < 0 ? Infinity : maxOpen || MAX_OPEN;
  const maxIdle = Number(details["max_idle_connections"] ?? 0);
  const tls = {
    ...(text("tls_ca") === "" ? {} : { ca: text("tls_ca") }),
    ...(text("tls_certificate") === "" ? {} : { certificate: text("tls_certificate") }),
    ...(text("private_key") === "" ? {} : { privateKey: text("private_key") }),
    ...(text("tls_server_name") === "" ? {} : { serverName: text("tls_server_name") }),
    ...(details["tls_skip_verify"] === true ? { skipVerify: true } : {}),
  };
  return {
    name,
    connectionUrl: text("connection_url"),
    username: text("username"),
    password,
    disableEscaping: details["disable_escaping"] === true,
    maxOpenConnections: max,
    maxIdleConnections: maxIdle === 0 ? max : Math.min(max, Math.max(0, maxIdle)),
    maxConnectionLifetimeSeconds: Number(details["max_connection_lifetime"] ?? 0),
    tls: Object.keys(tls).length === 0 ? undefined : tls,
    mayUseNodeCredentials: mount.mayUseNodeCredentials === true,
    extra: new Map(Object.entries(details).map(([field, value]) => [field, String(value)])),
    ...(row.forwarded && { forwarded: row.forwarded }),
  };
}
