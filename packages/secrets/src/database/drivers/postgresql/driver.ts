/** PostgreSQL, and databases that speak its protocol and dialect. */

import { LogicalError, type OpenSetting } from "@strongroom/logical";
import type { DatabaseDriver } from "../../driver.ts";
import { serverName } from "../connection-string.ts";
import { urlMend } from "../url-mend.ts";
import { readConnectionUrl, redactConnectionUrl } from "./connection-url.ts";
import { MAX_NAME_BYTES, PostgresqlDatabase } from "./database.ts";
import { PostgresqlSessions } from "./sessions.ts";

const AUTHENTICATION = ["password", "scram-sha-256"];

const PLUGIN = "postgresql-database-plugin";
const HAS_ONLY_CA = { "connection_details.tls_ca": true, "connection_details.tls_server_name": false };

const ANY_NAME: OpenSetting = {
  name: "any_server_name",
  risk: "A connection to PostgreSQL gives its password to any holder of a certificate from its CA.",
  advice: "If the server's certificate does not have the name of its host, add tls_server_name=NAME.",
  safer: { here: "A CA implies the check of the server's name.", field: "tls_skip_name_verify=true" },
  when: [
    {
      ...HAS_ONLY_CA,
      "connection_details.tls_skip_name_verify": true,
      "connection_details.connection_url": { lacks: ["verify-full"] },
    },
  ],
  mends: [{ set: { tls_skip_name_verify: false } }],
  vault: {
    when: [
      {
        ...HAS_ONLY_CA,
        plugin_name: { is: [PLUGIN] },
        "connection_details.connection_url": { lacks: ["verify-ca", "verify-full", "sslmode=disable"] },
      },
    ],
    lacksField: true,
  },
};

export const postgresqlDriver: DatabaseDriver = {
  plugins: [PLUGIN],
  credentialTypes: ["password", "rsa_private_key", "client_certificate"],
  usernameTemplate:
    '{{ printf "v-%s-%s-%s-%s" (.DisplayName | truncate 8) (.RoleName | truncate 8) (random 20) (unix_time) | truncate 63 }}',
  fields: {
    password_authentication: {
      type: "string",
      choices: AUTHENTICATION,
      description: "scram-sha-256: PostgreSQL gets only a hash of new passwords, so that its logs cannot contain them.",
    },
    tls_skip_name_verify: {
      type: "bool",
      description:
        "Whether PostgreSQL's certificate from tls_ca may have any name, as with sslmode=verify-ca. sslmode=verify-full and tls_server_name still check it.",
    },
  },
  check(settings): void {
    readConnectionUrl(settings);
    if (!["", ...AUTHENTICATION].includes(settings.extra.get("password_authentication") ?? "")) {
      throw new LogicalError("invalid_field", "password_authentication must be password or scram-sha-256");
    }
  },
  caNeeds: (settings) =>
    readConnectionUrl(settings).sslMode === "disable" ? "use sslmode=verify-full in connection_url" : undefined,
  caMends: [
    urlMend(["sslmode=disable", "sslmode=verify-full"], { "connection_details.tls_ca": true }),
    ...["disable", "require"].map((mode) =>
      urlMend([`sslmode=${mode}`, "sslmode=verify-full"], {
        "connection_details.tls_server_name": true,
        "connection_details.tls_ca": false,
      }),
    ),
  ],
  openSettings: [ANY_NAME],
  otherTlsUse(settings) {
    const { ca, serverName: name, skipVerify } = settings.tls ?? {};
    const isDecided = ca !== undefined || skipVerify || readConnectionUrl(settings).sslMode.startsWith("verify-");
    return { given: { tls_server_name: name }, needs: isDecided ? undefined : "add tls_ca, use sslmode=verify-full" };
  },
  earlierDetails(settings) {
    const { tls } = settings;
    const hasOnlyCa = tls?.ca !== undefined && tls.serverName === undefined && !tls.skipVerify;
    const skippedName = hasOnlyCa && ["allow", "prefer", "require"].includes(readConnectionUrl(settings).sslMode);
    return skippedName ? { tls_skip_name_verify: true } : {};
  },
  accountOf(settings, username) {
    const { hosts, user } = readConnectionUrl(settings);
    const kept = Buffer.from(username ?? user).subarray(0, MAX_NAME_BYTES);
    return {
      servers: hosts.map(({ host, address = host, port }) => serverName({ host: address, port })),
      // The server drops a character that the limit cuts.
      username: new TextDecoder().decode(kept, { stream: true }),
    };
  },
  redact: redactConnectionUrl,
  async open(settings, entropy) {
    const pg = await import("pg");
    return new PostgresqlDatabase(settings, new PostgresqlSessions(pg, settings), entropy);
  },
};
