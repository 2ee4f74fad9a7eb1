/** The fields of `config/:name` that concern the database: how they are taken from a request, stored and shown. */
import {
  type FieldSchemas,
  type Fields,
  formatDuration,
  type JsonValue,
  noEffect,
  publicPem,
  publicText,
  unsupported,
} from "@strongroom/logical";
import { publicUrl, shownUrl } from "./connection-account.ts";
import { type ConnectionDetails, type ConnectionRow, detailsOf } from "./connection-row.ts";
import { DRIVERS } from "./drivers/index.ts";

export const CLOUD_SQL_ONLY = "Only the connector of Cloud SQL uses it.";

const COMMON = {
  connection_url: {
    type: "string",
    secret: publicUrl,
    meaning: "trimmed",
    size: "medium",
    description: "The connection string of the database, with {{username}} and {{password}} in place of their values.",
  },
  username: { type: "string", description: "The user that the server logs in as." },
  disable_escaping: {
    type: "bool",
    description: "Whether username and password are inserted into connection_url without escaping them.",
  },
  max_open_connections: {
    type: "int",
    description: "The most connections of one worker (default 4). Negative: no limit.",
  },
  max_idle_connections: {
    type: "int",
    description: "The most connections that stay open unused. 0: as max_open_connections; negative: none.",
  },
  max_connection_lifetime: { type: "duration", description: "The age at which a connection is closed; 0: none." },
  skip_static_role_import_rotation: {
    type: "bool",
    description: "Whether new static roles begin without a rotation.",
  },
  username_template: {
    type: "string",
    description: "The template for the names of new users, such as {{.RoleName}}-{{random 8}}.",
  },
  tls_ca: {
    type: "string",
    isCa: true,
    size: "large",
    pem: ["certificate"],
    description: "The certificates, in PEM, of the authorities that the server's is checked against.",
  },
  tls_certificate: {
    type: "string",
    secret: publicPem,
    size: "large",
    pem: ["certificate", "private key"],
    description: "The client certificate in PEM.",
  },
  private_key: {
    type: "string",
    secret: true,
    shownBy: "tls_certificate",
    size: "large",
    pem: ["certificate", "private key"],
    description: "The key of tls_certificate in PEM.",
  },
  tls_certificate_key: {
    type: "string",
    secret: true,
    shownBy: false,
    size: "large",
    pem: ["certificate", "private key"],
    description: "For MySQL and MongoDB: the client certificate and its key, in one PEM text.",
  },
  tls_server_name: {
    type: "string",
    description: "The name that the server's certificate must have, if not the host's.",
  },
  tls_skip_verify: { type: "bool", description: "Whether any certificate of the server is accepted." },
  auth_type: unsupported("string", "There is no login with IAM of Google Cloud: give username and password."),
  use_private_ip: noEffect("bool", CLOUD_SQL_ONLY),
  use_psc: noEffect("bool", CLOUD_SQL_ONLY),
  socket_timeout: noEffect("string", "The request's deadline bounds the wait for MongoDB."),
  server_selection_timeout: noEffect("string", "The request's deadline bounds the wait for MongoDB."),
  self_managed: noEffect("bool", "The user of the connection changes all passwords."),
} as const satisfies FieldSchemas;

/** Every field but the password. */
export const DETAIL_FIELDS: FieldSchemas = {
  ...Object.fromEntries(DRIVERS.flatMap(({ fields }) => Object.entries(fields))),
  ...COMMON,
};

/** The stored details with those that the request sets. */
export function mergeDetails(before: ConnectionDetails, fields: Fields): ConnectionDetails {
  const given = Object.keys(DETAIL_FIELDS).filter((name) => fields.has(name));
  return {
    ...before,
    ...Object.fromEntries(given.map((name) => [name, fields.get(name) as string | number | boolean])),
  };
}

/** What clients are shown: never a password or key. */
export function shownDetails(row: ConnectionRow): { readonly [name: string]: JsonValue } {
  const shown = (name: string, value: ConnectionDetails[string]): JsonValue | undefined => {
    if (!Object.hasOwn(DETAIL_FIELDS, name)) return undefined;
    if (name === "connection_url") return shownUrl(row);
    if (name === "max_connection_lifetime") return formatDuration(Number(value));
    return typeof value === "string" ? publicText(DETAIL_FIELDS[name], value) : value;
  };
  return Object.fromEntries(
    Object.entries(detailsOf(row)).flatMap(([name, value]) => {
      const part = shown(name, value);
      return part === undefined ? [] : [[name, part]];
    }),
  );
}
