/** The audit device and the backup schedule of a new cluster. */
import { RemoteError } from "../errors.ts";
import type { ServerApi } from "../http/server-api.ts";
import { patiently, read, write } from "./cluster-calls.ts";
import type { SetupPlan } from "./plan.ts";

export const SCHEDULE = "sys/storage/raft/snapshot-auto/config/main";
const STATUS = "sys/storage/raft/snapshot-auto/status/main";
const EARLIER_TIMEOUT_MS = 30_000;

/** Returns false if the cluster has a device already, such as one from its configuration. */
export async function enableAudit(api: ServerApi, file: string): Promise<boolean> {
  if (Object.keys((await read(api, "sys/audit")) ?? {}).length > 0) return false;
  await write(api, "sys/audit/file", { type: "file", options: { file_path: file } });
  return true;
}

export interface FirstBackup {
  /** False if the schedule of an earlier run stays as it is. */
  readonly isNew: boolean;
  readonly failure: string | undefined;
}

/** True if the schedule exists and has never saved a backup. Undefined if the node does not say, as to a client without a token. */
export async function awaitsFirstBackup(api: ServerApi): Promise<boolean | undefined> {
  try {
    const status = await read(api, STATUS);
    return status !== undefined && !status["last_success_start"];
  } catch (error) {
    if (error instanceof RemoteError) return undefined;
    throw error;
  }
}

/** Keeps a schedule that has saved a backup. */
export async function scheduleBackups(api: ServerApi, fields: SetupPlan["backups"]): Promise<FirstBackup> {
  const ended = async (): Promise<Readonly<Record<string, unknown>> | undefined> => {
    const status = await read(api, STATUS);
    return status?.["last_snapshot_end"] ? status : undefined;
  };
  if ((await read(api, STATUS)) !== undefined) {
    // The backup of an interrupted run may still be running. One that hangs is replaced like one that has failed.
    const before = await patiently("the earlier backup", ended, EARLIER_TIMEOUT_MS).catch(() => undefined);
    if (before?.["last_success_start"]) return { isNew: false, failure: undefined };
    // The failures of an earlier run must not count for these settings.
    await api.call({ method: "DELETE", path: SCHEDULE });
  }
  await write(api, SCHEDULE, fields);
  const status = await patiently("the first backup", ended);
  return { isNew: true, failure: status["last_success_start"] ? undefined : String(status["last_snapshot_error"]) };
}
