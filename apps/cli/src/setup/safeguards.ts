/** The audit device and the backup schedule of a new cluster. */
import { RemoteError } from "../errors.ts";
import type { ServerApi } from "../http/server-api.ts";
import { patiently, read, write } from "./cluster-calls.ts";
import type { ScheduleFields } from "./plan.ts";

const SCHEDULES = "sys/storage/raft/snapshot-auto/config";
export const SCHEDULE: string = `${SCHEDULES}/main`;
const STATUS = "sys/storage/raft/snapshot-auto/status/main";
const TAKE = "sys/storage/raft/snapshot-auto/take/main";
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

/** True if the schedule has never saved a backup, or the cluster has none at all. Undefined if the node does not say, as to a client without a token. */
export async function awaitsFirstBackup(api: ServerApi): Promise<boolean | undefined> {
  try {
    const status = await read(api, STATUS);
    if (status !== undefined) return !status["last_success_start"];
    return (await api.call({ method: "LIST", path: SCHEDULES }, [404])).status === 404;
  } catch (error) {
    if (error instanceof RemoteError) return undefined;
    throw error;
  }
}

/** Keeps a schedule that has saved a backup. */
export async function scheduleBackups(api: ServerApi, fields: ScheduleFields): Promise<FirstBackup> {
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
  // A store that fails its trial must not keep the operator from the administrator's login, which is shown later.
  const written = await api.call({ method: "POST", path: SCHEDULE, body: JSON.stringify(fields) }, [400]);
  if (written.status === 400) return { isNew: true, failure: written.json?.errors?.join("; ") ?? "it was refused" };
  const status = await patiently("the first backup", ended);
  return { isNew: true, failure: status["last_success_start"] ? undefined : String(status["last_snapshot_error"]) };
}

/** The leader has begun the schedule of its configuration by itself, so its first backup may lack the administrator. */
export async function takeConfiguredBackup(api: ServerApi): Promise<FirstBackup> {
  const runAfter = (earlierStart: unknown) =>
    patiently("the first backup", async () => {
      const status = await read(api, STATUS);
      return status?.["last_snapshot_end"] && status["last_snapshot_start"] !== earlierStart ? status : undefined;
    });
  let status = await runAfter("");
  if (!status["last_snapshot_error"]) {
    await write(api, TAKE, {});
    status = await runAfter(status["last_snapshot_start"]);
  }
  return { isNew: true, failure: String(status["last_snapshot_error"]) || undefined };
}
