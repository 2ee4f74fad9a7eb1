/** The audit device and the backup schedule of a new cluster. */
import type { ServerApi } from "../http/server-api.ts";
import { patiently, read, write } from "./cluster-calls.ts";
import type { SetupPlan } from "./plan.ts";

const SCHEDULE = "sys/storage/raft/snapshot-auto/config/main";
const STATUS = "sys/storage/raft/snapshot-auto/status/main";

/** Returns false if the cluster has a device already, such as one from its configuration. */
export async function enableAudit(api: ServerApi, file: string): Promise<boolean> {
  if (Object.keys((await read(api, "sys/audit")) ?? {}).length > 0) return false;
  await write(api, "sys/audit/file", { type: "file", options: { file_path: file } });
  return true;
}

/** Keeps a schedule that has saved a backup. Returns the reason if the first backup has failed. */
export async function scheduleBackups(api: ServerApi, fields: SetupPlan["backups"]): Promise<string | undefined> {
  const before = await read(api, STATUS);
  if (before?.["last_success_start"]) return undefined;
  // The failures of an earlier run must not count for these settings.
  if (before !== undefined) await api.call({ method: "DELETE", path: SCHEDULE });
  await write(api, SCHEDULE, fields);
  const status = await patiently("the first backup", async () => {
    const now = await read(api, STATUS);
    return now?.["last_snapshot_end"] ? now : undefined;
  });
  return status["last_success_start"] ? undefined : String(status["last_snapshot_error"]);
}
