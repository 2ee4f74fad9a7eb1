import type { Connection } from "../../http/connection.ts";
import { ServerApi } from "../../http/server-api.ts";

/** Calls an endpoint of the root namespace, which takes the connection's namespace as a field. */
export async function callInRoot(connection: Connection, path: string, fields: object): ReturnType<ServerApi["call"]> {
  const { namespace = "" } = connection;
  const body = JSON.stringify({ ...fields, namespace: /^root\/?$/.test(namespace) ? "" : namespace });
  return await new ServerApi({ ...connection, namespace: undefined }).call({ method: "PUT", path, body });
}
