/** The fields of the databases that have no `connection_url`. */
import type { FieldSchemas } from "@strongroom/logical";

export const HOST_FIELDS: FieldSchemas = {
  port: { type: "int", description: "The port of Redis, Valkey or Cassandra." },
  tls: {
    type: "bool",
    description: "Whether the connection to Redis, Valkey or Cassandra uses TLS. A CA turns it on.",
  },
  insecure_tls: { type: "bool", description: "Whether any certificate of Redis, Valkey or Cassandra is accepted." },
};
