/** The backups in the folder or bucket of a schedule. Only the store knows them: no backup records its own success. */
import { type BackupStore, listBackups, parseBackupName, type StoredBackup } from "@strongroom/backup";
import { type Schedule, storeAt } from "@strongroom/core/backup";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { formatTimestamp, refused } from "@strongroom/logical";
import { runTransaction } from "@strongroom/storage";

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

  /** Returns the name of the schedule's newest backup. After a restore, those of the original cluster count too. */
  async newest(): Promise<string> {
    const { running, verified } = this.#schedule;
    const owners = [this.owner, ...[running, verified].map((run) => parseBackupName(run?.file ?? "")?.owner)];
    const isUnverified = ({ name, owner }: StoredBackup): boolean => owner === this.owner && name === running?.file;
    const newest = (await this.list()).find((file) => owners.includes(file.owner) && !isUnverified(file));
    if (newest === undefined) throw refused(`the schedule has no backup in ${this.files.url("")}`);
    return newest.name;
  }
}

export function storedBackupsPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/snapshot-auto/backups/:name",
    access: "sudo",
    run: "effect",
    fields: { name: { type: "string", description: "The schedule's name.", default: "" } },
    operations: {
      read: {
        summary: "List the backups in the folder or bucket of a schedule, the newest first.",
        handler: async ({ request: { deadlineMs } }, fields) => {
          const place = await ScheduleStore.open(services, fields.get("name"), deadlineMs);
          const backups = (await place.list()).map(({ name, timeMs, bytes, owner }) => ({
            name,
            time: formatTimestamp(timeMs),
            bytes,
            owner,
            own: owner === place.owner,
          }));
          return { kind: "data", data: { url: place.files.url(""), backups } };
        },
      },
    },
    synopsis: "What the store of a backup schedule holds.",
    description: "The node that answers asks the store. The list has the backups of other schedules and clusters too.",
  });
}
