/** Apache Cassandra, from version 2.2 on, which introduced roles. */
import type { DatabaseDriver } from "../../driver.ts";
import { HIDDEN, serverName } from "../connection-string.ts";
import { CassandraDatabase } from "./database.ts";
import { CassandraSessions } from "./sessions.ts";
import { CASSANDRA_FIELDS, readHosts, readTarget } from "./target.ts";

export const cassandraDriver: DatabaseDriver = {
  plugins: ["cassandra-database-plugin"],
  credentialTypes: ["password"],
  usernameTemplate:
    '{{ printf "v_%s_%s_%s_%s" (.DisplayName | truncate 15) (.RoleName | truncate 15) (random 20) (unix_time) | truncate 100 | replace "-" "_" | replace "\'" "_" | lowercase }}',
  fields: CASSANDRA_FIELDS,
  check: readTarget,
  accountOf: (settings, username = settings.username) => ({ servers: readHosts(settings).map(serverName), username }),
  // The driver does not read connection_url.
  redact: (url) => (url === "" ? "" : HIDDEN),
  async open(settings) {
    const { default: library } = await import("cassandra-driver");
    return new CassandraDatabase(settings, new CassandraSessions(library, readTarget(settings)));
  },
};
