/** The kinds of databases. Add a driver here. */
import { invalidField } from "@strongroom/logical";
import type { DatabaseDriver } from "../driver.ts";
import { cassandraDriver } from "./cassandra/driver.ts";
import { mongodbDriver } from "./mongodb/driver.ts";
import { legacyMysqlDriver, mysqlDriver } from "./mysql/driver.ts";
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

/** The driver for a `plugin_name`. Throws `LogicalError`. */
export function driverOf(plugin: string): DatabaseDriver {
  const driver = BY_PLUGIN.get(plugin);
  if (driver !== undefined) return driver;
  if (plugin === "") throw invalidField("empty plugin name");
  const names = PLUGINS.join(", ");
  throw invalidField(`plugin not found in the catalog: ${plugin.slice(0, 128)}; there are ${names}`);
}
