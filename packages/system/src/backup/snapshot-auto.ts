/** `sys/storage/raft/snapshot-auto`: the schedules of backups, and the outcome of their runs. */

import { isDeepStrictEqual } from "node:util";
import {
  ageSeconds,
  archiveDueMs,
  archiveOf,
  behindSinceMs,
  type Destination,
  removalErrorOf,
  type Schedule,
  storeAt,
} from "@strongroom/core/backup";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { BackupHost, Restorable } from "@strongroom/core/node";
import type { JsonMembers } from "@strongroom/core/request";
import { formatTimestamp, invalid } from "@strongroom/logical";
import { StrongroomError } from "@strongroom/runtime";
import { nameListPath } from "../common/name-list.ts";
import { namedTrash } from "../common/named-trash.ts";
import { backupConditions } from "./backup-conditions.ts";
import { refuseConfigured } from "./configured-schedule.ts";
import { checkedUrls, saveSchedule } from "./save-schedule.ts";
import { changedSettings, SCHEDULE_FIELDS, SCHEDULE_FORM, settingsBody, UNUSED_STORE_CA } from "./schedule-fields.ts";
import { takeBackupPath } from "./take-backup.ts";

type Services = Pick<CoreServices, "dependencies" | "mounts" | "namespaces" | "readBacks" | "schedules">;

const TRIAL_MS = 10_000;

export function snapshotAutoPaths(services: Services): readonly SystemPath[] {
  return [schedulesPath(services), schedulePath(services), statusPath(services), takeBackupPath(services)];
}

function schedulesPath({ schedules }: Services): SystemPath {
  return nameListPath({
    pattern: "storage/raft/snapshot-auto/config",
    access: "sudo",
    names: (tx) => [...schedules.names(tx)],
    summary: "List the names of the backup schedules.",
    synopsis: "The names of all backup schedules.",
    description: "Each schedule writes to one folder or bucket.",
  });
}

function schedulePath(services: Services): SystemPath {
  const { schedules } = services;
  const { backups } = services.dependencies;
  const trash = namedTrash({
    noun: "backup schedule",
    path: (name) => `storage/raft/snapshot-auto/config/${name}`,
    find: (tx, name) => schedules.get(tx, name),
    put({ transaction, nowMs }, name, deleted) {
      checkedUrls(deleted.destination, backups);
      // Nothing has archived the log meanwhile, so the archive begins again with the next backup.
      const schedule = { ...deleted, archive: deleted.archive && { owner: deleted.archive.owner } };
      schedules.put(transaction, name, {
        ...schedule,
        dueMs: Math.min(schedule.dueMs, archiveDueMs(schedule, Math.floor(nowMs))),
      });
    },
    report: (_name, { logWindowSeconds }) => ({
      warnings: logWindowSeconds ? ["The archived log has a gap from the deletion until the next backup."] : [],
    }),
  });
  return defineSystemPath({
    pattern: "storage/raft/snapshot-auto/config/:name",
    trash,
    access: "sudo",
    object: {
      noun: "backup schedule",
      list: "storage/raft/snapshot-auto/config",
      stays: "Both servers would write to one place. Give this cluster a schedule of its own",
    },
    openSettings: [UNUSED_STORE_CA],
    form: SCHEDULE_FORM,
    fields: SCHEDULE_FIELDS,
    operations: {
      read: {
        summary: "Show a backup schedule.",
        handler: ({ transaction }, fields) => {
          const schedule = schedules.get(transaction, fields.get("name"));
          return schedule === undefined ? { kind: "not-found" } : { kind: "data", data: settingsBody(schedule) };
        },
      },
      update: {
        summary: "Create or change a backup schedule.",
        longestMs: TRIAL_MS,
        async prepare({ transaction }, fields) {
          refuseConfigured(services.dependencies, fields.get("name"));
          const before = schedules.get(transaction, checkedName(fields.get("name")));
          const { destination } = changedSettings(before, fields);
          checkedUrls(destination, backups);
          // The other settings must stay writable while the store is away.
          if (before === undefined || !isSameAccess(before.destination, destination))
            await tryOut(destination, backups);
        },
        handler: ({ transaction, nowMs }, fields) => {
          const name = checkedName(fields.get("name"));
          const settings = changedSettings(schedules.get(transaction, name), fields);
          saveSchedule(services, transaction, { name, settings, nowMs });
          return { kind: "empty" };
        },
      },
      delete: {
        summary: "Delete a backup schedule. Its files stay.",
        handler: (context, fields) => {
          refuseConfigured(services.dependencies, fields.get("name"));
          trash.keep(context, fields.get("name"));
          schedules.delete(context.transaction, fields.get("name"));
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Take backups at an interval.",
    description:
      "The leader streams a snapshot to a folder or a bucket, reads it back, and then removes the schedule's oldest backups. " +
      "A write that changes the store or its credentials first tries it, and is refused with the store's reason. " +
      "The first backup begins at once. With log_window it also archives each write within five seconds.",
  });
}

function statusPath(services: Services): SystemPath {
  const { schedules, readBacks } = services;
  return defineSystemPath({
    pattern: "storage/raft/snapshot-auto/status/:name",
    access: "sudo",
    conditions: backupConditions(services),
    fields: { name: SCHEDULE_FIELDS.name },
    operations: {
      read: {
        summary: "Show the outcome of a schedule's last run.",
        async handler({ transaction, nowMs }, fields) {
          const name = fields.get("name");
          const schedule = schedules.get(transaction, name);
          if (schedule === undefined) return { kind: "not-found" };
          const archive = archiveOf(schedule, schedules.ownerOf(transaction, name));
          const restorable = archive?.fromMs === undefined ? undefined : await readBacks.restorable(name);
          return { kind: "data", data: { ...archiveBody(archive, restorable), ...statusBody(schedule, nowMs) } };
        },
      },
    },
    synopsis: "The state of a backup schedule.",
    description:
      "Every node gives the same answer. A time or an address is empty if there is no such run. " +
      "restorable_from and restorable_to bound the newest span that the leader has read back from the store, and each of its moments restores. " +
      "restorable_earlier has the spans before gaps, the newest first. archive_damage says what the window lacks, and read_back_error why it does not grow.",
  });
}

function statusBody(schedule: Schedule, nowMs: number): JsonMembers {
  const { running, last, verified } = schedule;
  return {
    age_seconds: ageSeconds(schedule, nowMs),
    consecutive_errors: schedule.errors,
    last_drill_error: schedule.drill?.error ?? "",
    last_drill_passed: time(schedule.drill?.passedMs),
    last_removal_error: removalErrorOf(schedule),
    last_snapshot_end: time(last?.endMs),
    last_snapshot_error: last?.error ?? "",
    last_snapshot_start: time(last?.startMs),
    last_snapshot_url: verified?.url ?? "",
    last_success_bytes: verified?.bytes ?? 0,
    last_success_start: time(verified?.startMs),
    next_snapshot_start: time(schedule.dueMs),
    shares_data_disk: verified?.sharesDisk === true,
    snapshot_start: time((running ?? last)?.startMs),
    snapshot_url: (running ?? last)?.url ?? "",
  };
}

function archiveBody(archive: Schedule["archive"], restorable: Restorable | undefined): JsonMembers {
  const [window, ...earlier] = restorable?.spans.toReversed() ?? [];
  return {
    archive_behind_since: time(behindSinceMs(archive)),
    archive_damage: archive?.readBack?.damage?.detail ?? "",
    archive_error: archive?.behind?.error ?? "",
    archive_gap_from: time(archive?.gap?.fromMs),
    archive_gap_to: time(archive?.gap?.toMs),
    read_back_error: restorable?.failure ?? "",
    restorable_earlier: earlier.map(({ fromMs, toMs }) => ({ from: time(fromMs), to: time(toMs) })),
    restorable_from: time(window?.fromMs),
    restorable_to: time(window?.toMs),
  };
}

function time(ms: number | undefined): string {
  return ms === undefined ? "" : formatTimestamp(ms);
}

function checkedName(name: string): string {
  if (/^\w[\w.-]{0,127}$/.test(name)) return name;
  throw invalid("a schedule's name has at most 128 letters, digits, dots, hyphens and underscores");
}

/** True if both reach the same store in the same way. A setting that is empty equals one that is absent. */
function isSameAccess(a: Destination, b: Destination): boolean {
  const given = (destination: Destination) =>
    Object.fromEntries(Object.entries(destination).filter(([name, value]) => value && name !== "maxBytes"));
  return isDeepStrictEqual(given(a), given(b));
}

async function tryOut(destination: Destination, host: BackupHost): Promise<void> {
  await host.tryStore(storeAt(destination, host), AbortSignal.timeout(TRIAL_MS)).catch((error: unknown) => {
    throw error instanceof StrongroomError ? invalid(`the store has failed its trial: ${error.message}`) : error;
  });
}
