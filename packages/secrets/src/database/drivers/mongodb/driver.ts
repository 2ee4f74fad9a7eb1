/** MongoDB, from version 4.4 on. */

import { invalidField } from "@strongroom/logical";
import type { DatabaseDriver } from "../../driver.ts";
import { serverName } from "../connection-string.ts";
import { urlMend } from "../url-mend.ts";
import { readConnectionUrl, redactConnectionUrl } from "./connection-url.ts";
import { databaseOfUser, MongoDatabase } from "./database.ts";
import { MongoSessions, tlsOptionsOf } from "./sessions.ts";
import { readCreation, readWriteConcern } from "./statements.ts";

export const mongodbDriver: DatabaseDriver = {
  plugins: ["mongodb-database-plugin"],
  credentialTypes: ["password"],
  fillsPlaceholders: false,
  usernameTemplate:
    '{{ printf "v-%s-%s-%s-%s" (.DisplayName | truncate 15) (.RoleName | truncate 15) (random 20) (unix_time) | replace "." "-" | truncate 100 }}',
  fields: {
    write_concern: {
      type: "string",
      description: 'The members of MongoDB that must confirm a new user, as JSON (default {"wmode": "majority"}).',
    },
  },
  check(settings): void {
    const target = readConnectionUrl(settings);
    const usesCertificate = target.options.get("authmechanism") === "MONGODB-X509";
    if (!usesCertificate && (target.username === "" || target.password === "")) {
      throw invalidField("username and password cannot be empty, unless tls_certificate_key has a client certificate");
    }
    tlsOptionsOf(settings, target);
    readWriteConcern(settings.extra.get("write_concern") ?? "");
  },
  verificationMends: ["tlsInsecure", "tlsAllowInvalidCertificates"].map((name) =>
    urlMend([`${name}=true`, `${name}=false`]),
  ),
  accountOf(settings, given) {
    const target = readConnectionUrl(settings);
    const username = given ?? target.username;
    // Each database has users of its own.
    const database = databaseOfUser(target, username);
    return { servers: target.hosts.map((host) => `${serverName(host)}/${database}`), username };
  },
  databaseOf: (creation) => readCreation(creation).db,
  redact: redactConnectionUrl,
  async open(settings) {
    const target = readConnectionUrl(settings);
    const { default: library } = await import("mongodb");
    return new MongoDatabase(settings, target, new MongoSessions(library, settings, target));
  },
};
