/** `config/connection` and `config/lease`. */

import {
  addressWarnings,
  boundedWait,
  CA_RULE_FIELDS,
  CaRule,
  definePath,
  type FieldSchemas,
  type Fields,
  httpsFor,
  LogicalError,
  NEEDS_PREPARE,
  OUTSIDE_LIMIT_MS,
  type PathDefinition,
  publicAddress,
  unusedCa,
  withWarnings,
} from "@strongroom/logical";
import { caOverHttp, trimEnd } from "@strongroom/runtime";
import { LEASE } from "../common/lease-row.ts";
import { makeUsername, sampleInput } from "../common/username-template.ts";
import { CONNECTION, type ConnectionRow, RETIRED } from "./connection-row.ts";
import { checkUri } from "./management-api.ts";
import { verifyServer } from "./users.ts";

const FIELDS = {
  connection_uri: {
    type: "string",
    secret: publicAddress,
    description: "The address of the management plugin, such as https://rabbitmq.example:15671.",
  },
  username: { type: "string", description: "A user with the tag administrator." },
  password: {
    type: "string",
    secret: true,
    size: "medium",
    description: "The password of username. It is never shown.",
  },
  verify_connection: {
    type: "bool",
    description: "Whether the settings are stored only if they work.",
    default: true,
  },
  password_policy: {
    type: "string",
    meaning: "trimmed-lower-case",
    description: "The password policy for new users (default: 36 letters and digits).",
    default: "",
  },
  username_template: {
    type: "string",
    description: "The template for the names of new users, such as {{.RoleName}}-{{random 8}}.",
    default: "",
  },
  tls_ca: {
    type: "string",
    isCa: true,
    size: "large",
    pem: ["certificate"],
    description: "The certificates, in PEM, of the authorities that the server's is checked against.",
    default: "",
  },
  ...CA_RULE_FIELDS,
} as const satisfies FieldSchemas;

const SERVER_CA = new CaRule<ConnectionRow>(({ tlsCa, uri }) => [caOverHttp({ tls_ca: tlsCa }, "connection_uri", uri)]);

export const pathConnection: PathDefinition = definePath({
  pattern: "config/connection",
  object: { noun: "connection" },
  rewrite: "whole",
  // Vault has no tls_ca.
  openSettings: [{ ...unusedCa([httpsFor({ ca: "tls_ca", address: "connection_uri" })]), vault: { when: [] } }],
  form: { required: ["connection_uri", "username", "password"] },
  fields: FIELDS,
  operations: {
    read: CONNECTION.readOperation("Show the connection's settings, without the password.", (row) => ({
      ...SERVER_CA.shown(row),
      connection_uri: publicAddress(row.uri) ?? "",
      password_policy: row.passwordPolicy,
      tls_ca: row.tlsCa,
      username: row.username,
      username_template: row.usernameTemplate,
    })),
    update: {
      summary: "Configure the connection to the server.",
      longestMs: OUTSIDE_LIMIT_MS,
      prepare: async ({ signal, storage }, _request, fields) => {
        const row = rowOf(fields);
        SERVER_CA.check(fields, { before: CONNECTION.read(storage), after: row });
        try {
          if (fields.get("verify_connection")) await verifyServer(row, boundedWait(signal));
          return row;
        } catch (error) {
          if (!(error instanceof LogicalError)) throw error;
          throw new LogicalError("invalid_request", `failed to validate the connection: ${error.message}`);
        }
      },
      handler: (context) => {
        const row = context.prepared as ConnectionRow | undefined;
        if (row === undefined) return NEEDS_PREPARE;
        if (row.usernameTemplate !== "") makeUsername(row.usernameTemplate, sampleInput(context));
        const warnings = addressWarnings(row.uri, checkUri);
        RETIRED.replace(context, () => CONNECTION.write(context.storage, row));
        return withWarnings({ kind: "empty" }, warnings);
      },
    },
  },
  synopsis: "Configures the connection to RabbitMQ.",
  description: "All fields are replaced.",
});

export const pathLease: PathDefinition = definePath({
  pattern: "config/lease",
  object: { noun: "lease settings" },
  rewrite: "whole",
  fields: {
    ttl: { type: "duration", description: "The lifetime of a user; 0 for the mount's.", default: 0 },
    max_ttl: {
      type: "duration",
      description: "The lifetime of a user with all renewals; 0 for the mount's.",
      default: 0,
    },
  },
  operations: {
    update: {
      summary: "Set how long users live.",
      handler: ({ storage }, _request, fields) => {
        LEASE.write(storage, { ttlSeconds: fields.get("ttl"), maxTtlSeconds: fields.get("max_ttl") });
        return { kind: "empty" };
      },
    },
    read: LEASE.readOperation("Show how long users live.", (row) => ({
      max_ttl: row.maxTtlSeconds,
      ttl: row.ttlSeconds,
    })),
  },
  synopsis: "Sets the lifetime of users.",
  description: "It applies to new users, and to others when their leases are renewed.",
});

function rowOf(fields: Fields<typeof FIELDS>): ConnectionRow {
  const required = (name: "connection_uri" | "username" | "password"): string => {
    const value = fields.get(name) ?? "";
    if (value === "") throw new LogicalError("invalid_field", `missing ${name}`);
    return value;
  };
  const uri = required("connection_uri");
  return {
    uri: trimEnd(URL.parse(uri)?.href ?? uri, "/"),
    username: required("username"),
    password: required("password"),
    passwordPolicy: fields.get("password_policy"),
    usernameTemplate: fields.get("username_template"),
    tlsCa: fields.get("tls_ca"),
  };
}
