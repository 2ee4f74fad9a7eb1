/** The backups in the folder or bucket of a schedule. Only the store knows them: no backup records its own success. */
import { type Archive, type BackupStore, listTimelines, newestBackup, readArchive } from "@strongroom/backup";
import { type Schedule, storeAt } from "@strongroom/core/backup";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { refused } from "@strongroom/logical";
import { runTransaction, type Transaction } from "@strongroom/storage";
import { archiveConditions } from "./archive-conditions.ts";

type Services = Pick<CoreServices, "dependencies" | "schedules">;

const LISTING_LIMIT_MS = 60_000;

export class ScheduleStore {
  readonly files: BackupStore;
  /** Stands for this schedule of this timeline in file names. */
  readonly owner: string;
  readonly #services: Services;
  readonly #schedule: Schedule;
  readonly #timeline: Archive["timelines"][number];

  private constructor(services: Services, tx: Transaction, name: string) {
    const { schedules, dependencies } = services;
    const schedule = schedules.get(tx, name);
    if (schedule === undefined) throw refused(`unknown backup schedule: ${name}`);
    const record = schedules.timeline(tx);
    this.files = storeAt(schedule.destination, dependencies.backups);
    this.owner = schedules.ownerOf(tx, name);
    this.#services = services;
    this.#schedule = schedule;
    this.#timeline = { ...record, backups: [], series: [], lastSeenMs: record.sinceMs, signatures: [] };
  }

  /** Throws `LogicalError` if there is no such schedule. */
  static async open(services: Services, name: string, deadlineMs: number): Promise<ScheduleStore> {
    const read = (tx: Transaction) => new ScheduleStore(services, tx, name);
    return (await runTransaction(services.dependencies.store, read, { mode: "read", deadlineMs })).result;
  }

  /** The id of this cluster's timeline. */
  get timeline(): string {
    return this.#timeline.id;
  }

  get hasLog(): boolean {
    return Boolean(this.#schedule.logWindowSeconds);
  }

  /** Reads the store. The result has this cluster's timeline even before its first file, so its ancestors are found. */
  async archive(): Promise<Archive> {
    const { reader } = this.#services.dependencies.backups;
    const archive = await readArchive(this.files, reader, AbortSignal.timeout(LISTING_LIMIT_MS));
    const isStored = archive.timelines.some(({ id }) => id === this.timeline);
    return isStored ? archive : { ...archive, timelines: [this.#timeline, ...archive.timelines] };
  }

  /** The name of this timeline's newest verified backup, or of an ancestor's. Throws `MomentRefusedError`. */
  async newest(): Promise<string> {
    const { running } = this.#schedule;
    // A restored state names the backup that it comes from as running.
    const unverified = running?.file.includes(this.owner) ? running.file : undefined;
    return newestBackup(await this.archive(), this.timeline, unverified);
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
          "List the timelines and the backups in the folder or bucket of a schedule, the newest first, and the times to which they restore.",
        handler: async ({ request: { deadlineMs } }, fields) => {
          const place = await ScheduleStore.open(services, fields.get("name"), deadlineMs);
          const listing = await listTimelines(await place.archive(), AbortSignal.timeout(LISTING_LIMIT_MS));
          const withOwn = (files: typeof listing.backups) =>
            files.map((file) => ({ ...file, own: file["owner"] === place.owner }));
          const data = {
            url: place.files.url(""),
            timelines: listing.timelines.map((timeline) => ({ ...timeline, own: timeline["id"] === place.timeline })),
            backups: withOwn(listing.backups),
            windows: withOwn(listing.windows),
            unreadable: listing.unreadable,
          };
          return { kind: "data", data };
        },
      },
    },
    synopsis: "What the store of a backup schedule holds.",
    description: "The node that answers asks the store. The list has the backups of other schedules and clusters too.",
  });
}
