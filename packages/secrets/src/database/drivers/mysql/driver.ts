/** MySQL, MariaDB and what speaks their protocol. */

import { createSecureContext } from "node:tls";
import { LogicalError } from "@strongroom/logical";
import { clientIdentity } from "@strongroom/network/tls";
import type { ConnectionSettings, DatabaseDriver } from "../../driver.ts";
import { serverName } from "../connection-string.ts";
import { urlMend } from "../url-mend.ts";
import { readConnectionUrl, redactConnectionUrl } from "./connection-url.ts";
import { MysqlDatabase } from "./database.ts";
import { MysqlSessions } from "./sessions.ts";

export const mysqlDriver: DatabaseDriver = {
  plugins: ["mysql-database-plugin", "mysql-aurora-database-plugin", "mysql-rds-database-plugin"],
  credentialTypes: ["password", "rsa_private_key", "client_certificate"],
  usernameTemplate:
    '{{ printf "v-%s-%s-%s-%s" (.DisplayName | truncate 10) (.RoleName | truncate 10) (random 20) (unix_time) | truncate 32 }}',
  fields: {},
  check,
  caNeeds: (settings) =>
    readConnectionUrl(settings).tls === "preferred" ? "use tls=true in connection_url" : undefined,
  caMends: [urlMend(["tls=preferred", "tls=true"], { "connection_details.tls_ca": true })],
  verificationMends: [urlMend(["tls=skip-verify", "tls=true"])],
  accountOf(settings, username) {
    const { host, port, socketPath, user } = readConnectionUrl(settings);
    return { servers: [socketPath || serverName({ host, port })], username: username ?? user };
  },
  redact: redactConnectionUrl,
  async open(settings) {
    return new MysqlDatabase(settings, new MysqlSessions(await import("mysql2"), settings));
  },
};

/** The driver for servers before MySQL 5.7, whose usernames have at most 16 characters. */
export const legacyMysqlDriver: DatabaseDriver = {
  ...mysqlDriver,
  plugins: ["mysql-legacy-database-plugin"],
  usernameTemplate: '{{ printf "v-%s-%s" (.RoleName | truncate 4) (random 20) | truncate 16 }}',
};

function check(settings: ConnectionSettings): void {
  readConnectionUrl(settings);
  const pair = settings.extra.get("tls_certificate_key") ?? "";
  try {
    createSecureContext({ ca: settings.tls?.ca, ...(pair === "" ? {} : clientIdentity(pair, pair)) });
  } catch {
    const reason = "tls_ca must hold certificates, and tls_certificate_key a certificate and its private key, as PEM";
    throw new LogicalError("invalid_field", reason);
  }
}
