/** The backups in the folder or bucket of a schedule. Only the store knows them: no backup records its own success. */
import { type BackupStore, listBackups, listWindows, parseBackupName, type StoredBackup } from "@strongroom/backup";
import { type Schedule, storeAt } from "@strongroom/core/backup";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { formatTimestamp, refused } from "@strongroom/logical";
import { runTransaction } from "@strongroom/storage";
import { archiveConditions } from "./archive-conditions.ts";

type Services = Pick<CoreServices, "dependencies" | "schedules">;

const LISTING_LIMIT_MS = 60_000;

export class ScheduleStore {
  readonly files: BackupStore;
  /** Stands for this schedule of this cluster in file names. */
  readonly owner: string;
  readonly #schedule: Schedule;

  private constructor(files: BackupStore, owner: string, schedule: Schedule) {
    this.files = files;
    this.owner = owner;
    this.#schedule = schedule;
  }

  /** Throws `LogicalError` if there is no such schedule. */
  static async open({ schedules, dependencies }: Services, name: string, deadlineMs: number): Promise<ScheduleStore> {
    const { store, backups } = dependencies;
    const { result } = await runTransaction(store, (tx) => schedules.get(tx, name), { mode: "read", deadlineMs });
    if (result === undefined) throw refused(`unknown backup schedule: ${name}`);
    return new ScheduleStore(storeAt(result.destination, backups), schedules.ownerOf(name), result);
  }

  list(): Promise<StoredBackup[]> {
    return listBackups(this.files, "", AbortSignal.timeout(LISTING_LIMIT_MS));
  }

  /** Lists the schedule's backups, the newest first. After a restore, those of the original cluster count too. */
  async own(): Promise<StoredBackup[]> {
    const { running, verified } = this.#schedule;
    const owners = [this.owner, ...[running, verified].map((run) => parseBackupName(run?.file ?? "")?.owner)];
    const isUnverified = ({ name, owner }: StoredBackup): boolean => owner === this.owner && name === running?.file;
    return (await this.list()).filter((file) => owners.includes(file.owner) && !isUnverified(file));
  }

  /** Returns the name of the first of `own`. */
  async newest(): Promise<string> {
    const [newest] = await this.own();
    if (newest === undefined) throw refused(`the schedule has no backup in ${this.files.url("")}`);
    return newest.name;
  }
}

export function storedBackupsPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/snapshot-auto/backups/:name",
    access: "sudo",
    run: "effect",
    conditions: archiveConditions(services),
    fields: { name: { type: "string", description: "The schedule's name.", default: "" } },
    operations: {
      read: {
        summary:
          "List the backups in the folder or bucket of a schedule, the newest first, and the times to which they restore.",
        handler: async ({ request: { deadlineMs } }, fields) => {
          const place = await ScheduleStore.open(services, fields.get("name"), deadlineMs);
          const stored = await place.list();
          const backups = stored.map(({ name, timeMs, bytes, owner }) => ({
            name,
            time: formatTimestamp(timeMs),
            bytes,
            owner,
            own: owner === place.owner,
          }));
          const windows = await windowsOf(place, stored);
          return { kind: "data", data: { url: place.files.url(""), backups, windows } };
        },
      },
    },
    synopsis: "What the store of a backup schedule holds.",
    description: "The node that answers asks the store. The list has the backups of other schedules and clusters too.",
  });
}

/** The newest first. */
async function windowsOf(place: ScheduleStore, backups: readonly StoredBackup[]): Promise<JsonMembers[]> {
  const signal = AbortSignal.timeout(LISTING_LIMIT_MS);
  const windows: JsonMembers[] = [];
  for (const owner of new Set(backups.map((backup) => backup.owner))) {
    for (const { fromMs, toMs } of (await listWindows(place.files, { owner, backups }, signal)).reverse()) {
      windows.push({ from: formatTimestamp(fromMs), to: formatTimestamp(toMs), owner, own: owner === place.owner });
    }
  }
  return windows;
}
