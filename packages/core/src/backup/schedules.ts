/** The schedules of backups, each with the outcome of its runs (docs/formats/backups.md). */
import { createHash } from "node:crypto";
import {
  type BackupStore,
  type BucketLocation,
  BucketStore,
  FolderStore,
  idBytes,
  parseBackupName,
  type TimelineRecord,
} from "@strongroom/backup";
import type { Barrier, BarrierView } from "@strongroom/barrier";
import { type JobRule, JsonRow, NamedRows, refused } from "@strongroom/logical";
import { encodeTimeline, SEAL_RECORD_KEY, TIMELINE_KEY, type TimelineRow, type Transaction } from "@strongroom/storage";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";
import type { JobPlanner } from "../jobs/job-planner.ts";
import type { BackupHost } from "../node/backup-host.ts";
import type { ClusterMember } from "../node/cluster-view.ts";
import type { ArchiveState } from "./archive-state.ts";
import type { DrillState } from "./drill-state.ts";
import { recordOf, timelineRowOf } from "./own-timeline.ts";

export type Destination =
  | { readonly type: "local"; readonly pathPrefix: string; readonly maxBytes: number }
  | ({ readonly type: "aws-s3" } & BucketLocation);

export interface ScheduleSettings {
  readonly intervalSeconds: number;
  readonly retain: number;
  readonly filePrefix: string;
  readonly destination: Destination;
  /** How far back the archived log reaches. Absent if the schedule archives none. */
  readonly logWindowSeconds?: number | undefined;
}

/** All times are in log time. */
export interface Run {
  readonly startMs: number;
  readonly file: string;
  readonly url: string;
}

export interface VerifiedRun extends Run {
  readonly bytes: number;
  /** The file is on the file system of its node's data. */
  readonly sharesDisk?: boolean;
  /** The file's writer, `sealIndexOf` at the start, and the file's digest. All are absent before cluster version 11. */
  readonly writerId?: number;
  readonly sealIndex?: number;
  readonly sha256?: string;
}

export interface Schedule extends ScheduleSettings {
  readonly createdMs: number;
  readonly dueMs: number;
  /** The number of failed runs since the last one without an error. */
  readonly errors: number;
  /** A run that has begun and not ended. Its file is not verified. */
  readonly running?: Run | undefined;
  readonly last?: Run & { readonly endMs: number; readonly error: string };
  readonly verified?: VerifiedRun;
  /** The reason why the last attempt has left old backups in the store. */
  readonly removalError?: string;
  /** Present from the first backup with a log window until its segments are removed. */
  readonly archive?: ArchiveState | undefined;
  readonly drill?: DrillState | undefined;
}

const MAX_SCHEDULES = 32;
const NAMES_PATH = "core/backup-schedule-names";
const NAMES = new JsonRow<{ readonly names: readonly string[] }>("the names of backup schedules", { version: 1 });
const ROWS = new NamedRows<Schedule>({ version: 1, folder: "core/backup-schedules/", noun: "backup schedule" });

/** Each schedule has a lane of its own, so a store that hangs delays no other backup. */
export const BACKUP_JOBS: JobRule = {
  rows: ROWS.folder,
  plan(storage, name) {
    const schedule = ROWS.read(storage, name);
    return schedule && { dueMs: schedule.dueMs, lane: name };
  },
};

interface SchedulesParts {
  readonly barrier: Barrier;
  readonly planner: JobPlanner;
}

export class Schedules {
  readonly #parts: SchedulesParts;

  constructor(parts: SchedulesParts) {
    this.#parts = parts;
  }

  names(tx: Transaction): readonly string[] {
    return NAMES.read(this.view(tx), NAMES_PATH)?.names ?? [];
  }

  get(tx: Transaction, name: string): Schedule | undefined {
    return ROWS.read(this.view(tx), name);
  }

  /** Throws `LogicalError` for one schedule too many. */
  put(tx: Transaction, name: string, schedule: Schedule): void {
    const names = this.names(tx);
    if (!names.includes(name)) {
      if (names.length >= MAX_SCHEDULES) throw refused(`a cluster has at most ${MAX_SCHEDULES} backup schedules`);
      NAMES.write(this.view(tx), NAMES_PATH, { names: [...names, name].sort() });
    }
    ROWS.write(this.view(tx), name, schedule);
  }

  delete(tx: Transaction, name: string): void {
    const names = this.names(tx);
    if (!names.includes(name)) return;
    NAMES.write(this.view(tx), NAMES_PATH, { names: names.filter((each) => each !== name) });
    ROWS.delete(this.view(tx), name);
  }

  /** The timeline that this cluster writes. */
  timeline(tx: Transaction): TimelineRecord {
    return recordOf(this.timelineRow(tx), this.#parts.barrier);
  }

  timelineRow(tx: Transaction): TimelineRow {
    return timelineRowOf(tx, this.#parts.barrier);
  }

  putTimeline(tx: Transaction, row: TimelineRow): void {
    tx.put(TIMELINE_KEY, 0, encodeTimeline(row));
  }

  /** Call it before the hold is deleted. The shipper and the next backup write the new role into the stores. */
  setRole(tx: Transaction, role: TimelineRow["role"], presentMs: number): void {
    this.putTimeline(tx, { ...this.timelineRow(tx), role, sinceMs: Math.floor(presentMs) });
  }

  /** Stands for a schedule of this cluster's timeline in file names. */
  ownerOf(tx: Transaction, name: string): string {
    return createHash("sha256")
      .update(idBytes(this.timelineRow(tx).id))
      .update(name)
      .digest("hex")
      .slice(0, 16);
  }

  /** Says why a schedule's newest backup no longer protects this cluster. Returns undefined if it does, or if there is none. */
  whyOutdated(tx: Transaction, name: string, members: readonly ClusterMember[]): string | undefined {
    const verified = this.get(tx, name)?.verified;
    if (verified === undefined) return undefined;
    if (parseBackupName(verified.file)?.owner !== this.ownerOf(tx, name)) return "it is from before the restore";
    if (verified.sealIndex === undefined) return undefined;
    if (verified.sealIndex !== sealIndexOf(tx)) return "it needs the earlier shares, or the earlier key of the seal";
    return members.some(({ nodeId }) => nodeId === verified.writerId) ? undefined : "its writer was removed";
  }

  view(tx: Transaction): BarrierView {
    const { barrier, planner } = this.#parts;
    return barrier.view(tx, SYSTEM_SCOPE, { onWrite: planner.watcher(tx, SYSTEM_SCOPE, [BACKUP_JOBS]) });
  }
}

/** Changes with each rekey, and with each change of the seal's key. */
export function sealIndexOf(tx: Transaction): number {
  return tx.peek(SEAL_RECORD_KEY)?.revision.index ?? 0;
}

/** Contacts nothing. Throws a `StrongroomError` for settings that give no address. */
export function storeAt(destination: Destination, host: BackupHost): BackupStore {
  if (destination.type !== "local") return new BucketStore(destination);
  return host.folders?.at(destination.pathPrefix) ?? new FolderStore(destination.pathPrefix, host);
}

/** The time since the state of the newest verified backup, or since the schedule was created if there is none. */
export function ageSeconds({ verified, createdMs }: Schedule, nowMs: number): number {
  return Math.max(0, Math.floor((nowMs - (verified?.startMs ?? createdMs)) / 1000));
}
