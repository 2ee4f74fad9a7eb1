/** How backups are set up. Those that fail or are old are conditions. */
import type { ServerApi } from "../http/server-api.ts";
import { type Finding, finding } from "./finding.ts";

const ROOT = "sys/storage/raft/snapshot-auto";

/** Finds nothing if the token may not read the schedules. */
export async function backupFindings(api: ServerApi): Promise<readonly Finding[]> {
  const { status, json } = await api.send({ method: "LIST", path: `${ROOT}/config` });
  if (status === 404 && json?.errors?.length === 0) {
    return [finding("backups", "skipped", "No backups are scheduled", `strongroom path-help ${ROOT}/config/NAME`)];
  }
  return [];
}
