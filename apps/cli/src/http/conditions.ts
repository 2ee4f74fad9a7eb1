import type { ConditionReport } from "@strongroom/runtime";
import type { Connection } from "./connection.ts";
import { ServerApi } from "./server-api.ts";

const REFUSED = "The node has refused the token or its namespace.";

/**
 * Returns the node's open conditions, as far as the token may see them. If the node refuses the token, it returns those that
 * need none. It returns undefined if the server does not answer with the list.
 */
export async function conditionsOf(connection: Connection): Promise<ConditionReport | undefined> {
  const api = new ServerApi({ ...connection, retries: 0 });
  const response = await api.send({ method: "GET", path: "sys/conditions" }).catch(() => undefined);
  if (response === undefined) return undefined;
  if (Array.isArray(response.json?.data?.["conditions"])) return response.json.data as ConditionReport;
  if (response.status >= 500 || connection.token === undefined) return undefined;
  const report = await conditionsOf({ ...connection, token: undefined, namespace: undefined });
  return report && { ...report, unseen: [REFUSED, ...report.unseen] };
}
