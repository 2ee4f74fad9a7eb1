/** How backups are set up. Those that fail or are old are conditions. */
import type { ServerApi } from "../http/server-api.ts";
import { display } from "../output/output.ts";
import { type Finding, finding } from "./finding.ts";

const ROOT = "sys/storage/raft/snapshot-auto";

/** Finds nothing if the token may not read the schedules. */
export async function backupFindings(api: ServerApi): Promise<readonly Finding[]> {
  const { status, json } = await api.send({ method: "LIST", path: `${ROOT}/config` });
  if (status === 404 && json?.errors?.length === 0) {
    return [finding("backups", "skipped", "No backups are scheduled", `strongroom path-help ${ROOT}/config/NAME`)];
  }
  const names = status === 200 ? ((json?.data?.["keys"] ?? []) as readonly string[]) : [];
  return (await Promise.all(names.map((name) => scheduleFindings(api, name)))).flat();
}

async function scheduleFindings(api: ServerApi, name: string): Promise<readonly Finding[]> {
  const status = (await api.send({ method: "GET", path: `${ROOT}/status/${name}` })).json?.data;
  if (!status?.["last_removal_error"]) return [];
  const message = `Old backups of ${name} stay in the store: ${display(status["last_removal_error"])}`;
  return [finding("backup-removal", "warning", message, "let the key delete, or let the store expire them")];
}
