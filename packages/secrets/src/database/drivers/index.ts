/** The kinds of databases. Add a driver here. */
import { invalidField } from "@strongroom/logical";
import type { ConnectionSettings, DatabaseDriver } from "../driver.ts";
import { cassandraDriver } from "./cassandra/driver.ts";
import { mongodbDriver } from "./mongodb/driver.ts";
import { legacyMysqlDriver, mysqlDriver } from "./mysql/driver.ts";
import { pluginDriver } from "./plugin/driver.ts";
import { postgresqlDriver } from "./postgresql/driver.ts";
import { redisDriver } from "./redis/driver.ts";

export const DRIVERS: readonly DatabaseDriver[] = [
  postgresqlDriver,
  mysqlDriver,
  legacyMysqlDriver,
  redisDriver,
  mongodbDriver,
  cassandraDriver,
];

const BY_PLUGIN: ReadonlyMap<string, DatabaseDriver> = new Map(
  DRIVERS.flatMap((driver) => driver.plugins.map((plugin) => [plugin, driver] as const)),
);

export const PLUGINS: readonly string[] = [...BY_PLUGIN.keys()];

/** The driver of a connection. Throws `LogicalError`. */
export function driverOf({
  plugin,
  forwarded,
}: { readonly plugin: string } & Pick<ConnectionSettings, "forwarded">): DatabaseDriver {
  const driver = forwarded === undefined ? BY_PLUGIN.get(plugin) : pluginDriver;
  if (driver !== undefined) return driver;
  if (plugin === "") throw invalidField("empty plugin name");
  const names = PLUGINS.join(", ");
  throw invalidField(`plugin not found in the catalog: ${plugin.slice(0, 128)}; there are ${names}`);
}
