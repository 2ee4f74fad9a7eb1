/** Redis and Valkey, from version 6 and 7 on. */
import type { ConnectionSettings, DatabaseDriver } from "../../driver.ts";
import { HIDDEN, serverName } from "../connection-string.ts";
import { RedisDatabase } from "./database.ts";
import { RedisSessions } from "./sessions.ts";
import { REDIS_FIELDS, readTarget } from "./target.ts";

export const redisDriver: DatabaseDriver = {
  plugins: ["redis-database-plugin", "valkey-database-plugin"],
  credentialTypes: ["password"],
  fillsPlaceholders: false,
  usernameTemplate:
    '{{ printf "v_%s_%s_%s_%s" (.DisplayName | truncate 64) (.RoleName | truncate 64) (random 20) (unix_time) | replace " " "_" | uppercase }}',
  fields: REDIS_FIELDS,
  check: readTarget,
  caMends: ["ca_cert", "tls_ca", "tls_certificate", "tls_server_name"].map((name) => ({
    when: { [`connection_details.${name}`]: true, "connection_details.tls": false },
    set: { tls: true },
  })),
  caNeeds: tlsNeeds,
  otherTlsUse: (settings) => ({
    given: { tls_certificate: settings.tls?.certificate, tls_server_name: settings.tls?.serverName },
    needs: tlsNeeds(settings),
  }),
  accountOf: ({ extra, username: own }, username = own) => ({
    servers: [serverName({ host: extra.get("host") ?? "", port: Number(extra.get("port")) })],
    username,
  }),
  // The driver does not read connection_url.
  redact: (url) => (url === "" ? "" : HIDDEN),
  async open(settings) {
    return new RedisDatabase(settings, new RedisSessions(await import("ioredis"), readTarget(settings)));
  },
};

function tlsNeeds({ extra }: ConnectionSettings): string | undefined {
  return extra.get("tls") === "true" ? undefined : "set tls=true";
}
