/** `config/connection` and `config/lease`. */

import {
  boundedWait,
  definePath,
  type FieldSchemas,
  type Fields,
  LogicalError,
  NEEDS_PREPARE,
  type PathDefinition,
  publicAddress,
  type RequestContext,
} from "@strongroom/logical";
import { trimEnd } from "@strongroom/runtime";
import { makeUsername } from "../common/username-template.ts";
import { CONNECTION, type ConnectionRow, LEASE, RETIRED } from "./connection-row.ts";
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
    size: "large",
    pem: ["certificate"],
    description: "The certificates, in PEM, of the authorities that the server's is checked against.",
    default: "",
  },
} as const satisfies FieldSchemas;

export const pathConnection: PathDefinition = definePath({
  pattern: "config/connection",
  object: { noun: "connection" },
  form: { required: ["connection_uri", "username", "password"] },
  fields: FIELDS,
  operations: {
    update: {
      summary: "Configure the connection to the server.",
      prepare: async ({ signal }, _request, fields) => {
        const row = rowOf(fields);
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
        checkTemplate(context, row);
        return RETIRED.replace(context, () => CONNECTION.write(context.storage, row));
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
    read: {
      summary: "Show how long users live.",
      handler: ({ storage }) => {
        const row = LEASE.read(storage);
        if (row === undefined) return { kind: "not-found" };
        return { kind: "data", data: { max_ttl: row.maxTtlSeconds, ttl: row.ttlSeconds } };
      },
    },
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
  return {
    uri: checkedUri(required("connection_uri")),
    username: required("username"),
    password: required("password"),
    passwordPolicy: fields.get("password_policy"),
    usernameTemplate: fields.get("username_template"),
    tlsCa: fields.get("tls_ca"),
  };
}

function checkedUri(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  const isPlain = url !== undefined && /^https?:$/.test(url.protocol) && url.search + url.hash === "";
  if (!isPlain || url.username + url.password !== "") {
    const message = "connection_uri must be the http:// or https:// address of the management plugin, without a user";
    throw new LogicalError("invalid_field", message);
  }
  return trimEnd(url.href, "/");
}

function checkTemplate({ nowMs, entropy }: RequestContext, { usernameTemplate }: ConnectionRow): void {
  if (usernameTemplate === "") return;
  makeUsername(usernameTemplate, { displayName: "token", roleName: "role", nowMs, entropy });
}
