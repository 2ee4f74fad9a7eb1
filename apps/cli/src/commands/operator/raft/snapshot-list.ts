import { LocalError } from "../../../errors.ts";
import type { ServerApi } from "../../../http/server-api.ts";
import type { Context } from "../../../input/context.ts";
import { FORMAT_FLAG } from "../../../output/format.ts";
import { display, print, table } from "../../../output/output.ts";
import { windowText } from "../../../output/restore-window.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";
import { BUCKET_FLAGS, type BucketFlags, folderStore } from "./snapshot-source.ts";

type Listed = Readonly<Record<string, string | number | boolean>>;
type Listing = Readonly<Record<"timelines" | "backups" | "windows" | "unreadable", readonly Listed[]>>;

export const operatorRaftSnapshotList: Command = defineApiCommand({
  usage: "[options] [FOLDER]",
  description: `Lists the scheduled backups in a store, the newest first, the times to which the archived log can restore, and the timelines that they belong to. A restore without -timeline uses the one that is marked as the default. With FOLDER, which can be s3://BUCKET/FOLDER, it needs no cluster. With a schedule's name, a node asks the store and marks the schedule's own backups.

  strongroom operator raft snapshot list s3://backups/strongroom
  strongroom operator raft snapshot list -auto-snapshot-name=hourly`,
  flags: {
    "auto-snapshot-name": { kind: "string", value: "NAME", help: "List the folder or bucket of this schedule." },
    ...BUCKET_FLAGS,
    ...FORMAT_FLAG,
  },
  paths: { FOLDER: "other" },
  async run(context, { connect, flags, format, positional: [folder] }) {
    const schedule = flags["auto-snapshot-name"];
    if ((folder === undefined) === (schedule === undefined))
      throw new LocalError("Give either a folder, or a schedule with -auto-snapshot-name.");
    const listing =
      folder === undefined ? await ofSchedule(connect(), schedule ?? "") : await inFolder(context, folder, flags);
    return print(context, format, { body: listing, table: () => listingText(listing, folder === undefined) });
  },
});

async function ofSchedule(api: ServerApi, name: string): Promise<Listing> {
  const { json } = await api.call({ method: "GET", path: `sys/storage/raft/snapshot-auto/backups/${name}` });
  const { timelines = [], backups = [], windows = [], unreadable = [] } = (json?.data ?? {}) as Partial<Listing>;
  return { timelines, backups, windows, unreadable };
}

async function inFolder(context: Context, folder: string, flags: BucketFlags): Promise<Listing> {
  const { listTimelines, OFFLINE_READER, readArchive } = await import("@strongroom/server/backups");
  const { signal } = new AbortController();
  return listTimelines(await readArchive(await folderStore(context, folder, flags), OFFLINE_READER, signal), signal);
}

function listingText({ timelines, backups, windows, unreadable }: Listing, showsOwn: boolean): string {
  if (backups.length === 0) return "There is no scheduled backup.\n";
  const [title, member] = showsOwn ? ["Own", "own"] : ["Timeline", "timeline"];
  const cells = (keys: readonly string[]) => (row: Listed) => keys.map((key) => display(row[key] ?? ""));
  const spans = windows.map((each) => [windowText(String(each["from"]), String(each["to"])), display(each[member])]);
  const tables: [string[], string[][]][] = [
    [["Time", "Bytes", title, "Name"], backups.map(cells(["time", "bytes", member, "name"]))],
    [["Restorable", title], spans],
    [
      ["Timeline", "Role", "Parent", "Last written", "Default"],
      timelines.map(cells(["id", "role", "parent", "last_written", "default"])),
    ],
    [["Unreadable", "Reason"], unreadable.map(cells(["owner", "reason"]))],
  ];
  return tables.flatMap(([titles, rows]) => (rows.length === 0 ? [] : table(titles, rows))).join("\n");
}
