/** The connection and the statements of each kind of database that the set-up offers. */
import type { Body } from "../recipe.ts";

interface Target {
  readonly host: string;
  readonly port: string;
  readonly database: string;
  readonly usesTls: boolean;
  /** The authorities in PEM; empty for the system's. */
  readonly ca: string;
}

interface Kind {
  readonly title: string;
  readonly port: string;
  /** What the account of the connection must be allowed. */
  readonly rights: string;
  readonly connection: (target: Target) => Body;
  readonly statements: (database: string, writes: boolean) => string;
}

const LOGIN = "{{username}}:{{password}}";
const privileges = (writes: boolean): string => (writes ? "SELECT, INSERT, UPDATE, DELETE" : "SELECT");

export const KINDS = {
  postgresql: {
    title: "PostgreSQL",
    port: "5432",
    rights: "It needs CREATEROLE, and WITH GRANT OPTION on what new users get. Do not use a superuser.",
    connection: ({ host, port, database, usesTls, ca }) => ({
      connection_url: `postgresql://${LOGIN}@${host}:${port}/${database}?sslmode=${usesTls ? "verify-full" : "disable"}`,
      tls_ca: ca,
    }),
    statements: (_database, writes) =>
      `CREATE USER "{{name}}" PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'; ` +
      `GRANT ${privileges(writes)} ON ALL TABLES IN SCHEMA public TO "{{name}}";` +
      (writes ? ` GRANT USAGE ON ALL SEQUENCES IN SCHEMA public TO "{{name}}";` : ""),
  },
  mysql: {
    title: "MySQL or MariaDB",
    port: "3306",
    rights: "It needs CREATE USER, SELECT on mysql.user, and WITH GRANT OPTION on what new users get.",
    connection: ({ host, port, usesTls, ca }) => ({
      connection_url: `${LOGIN}@tcp(${host}:${port})/?tls=${usesTls}`,
      tls_ca: ca,
    }),
    // In a grant, an underscore stands for any character unless it is escaped.
    statements: (database, writes) =>
      `CREATE USER '{{name}}'@'%' IDENTIFIED BY '{{password}}'; ` +
      `GRANT ${privileges(writes)} ON \`${database.replaceAll("_", "\\_")}\`.* TO '{{name}}'@'%';`,
  },
  mongodb: {
    title: "MongoDB",
    port: "27017",
    rights: "It needs the role userAdminAnyDatabase.",
    connection: ({ host, port, usesTls, ca }) => ({
      connection_url: `mongodb://${LOGIN}@${host}:${port}/admin?tls=${usesTls}`,
      tls_ca: ca,
    }),
    statements: (database, writes) =>
      JSON.stringify({ db: "admin", roles: [{ role: writes ? "readWrite" : "read", db: database }] }),
  },
  redis: {
    title: "Redis or Valkey",
    port: "6379",
    rights: "It needs the command ACL.",
    connection: ({ host, port, usesTls, ca }) => ({
      host: host.replaceAll(/[[\]]/g, ""),
      port,
      tls: usesTls,
      ca_cert: ca,
    }),
    // Client libraries send PING and SELECT, which are in @connection.
    statements: (_database, writes) =>
      JSON.stringify(["~*", "+@connection", "+@transaction", "+@read", ...(writes ? ["+@write"] : []), "-@dangerous"]),
  },
} satisfies Record<string, Kind>;
