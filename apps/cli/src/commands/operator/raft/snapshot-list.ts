import { LocalError } from "../../../errors.ts";
import type { ServerApi } from "../../../http/server-api.ts";
import type { Context } from "../../../input/context.ts";
import { FORMAT_FLAG } from "../../../output/format.ts";
import { display, print, table } from "../../../output/output.ts";
import { windowText } from "../../../output/restore-window.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";
import { BUCKET_FLAGS, type BucketFlags, folderStore } from "./snapshot-source.ts";

type Listed = Readonly<Record<string, string | number | boolean>>;
type Listing = Readonly<Record<"backups" | "windows", readonly Listed[]>>;

export const operatorRaftSnapshotList: Command = defineApiCommand({
  usage: "[options] [FOLDER]",
  description: `Lists the scheduled backups in a store, the newest first, and the times to which the archived log can restore. With FOLDER, which can be s3://BUCKET/FOLDER, it needs no cluster, and names the cluster that saved each backup. With a schedule's name, a node asks the store and marks the schedule's own backups.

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
    const { backups, windows } =
      folder === undefined ? await ofSchedule(connect(), schedule ?? "") : await inFolder(context, folder, flags);
    const [title, member] = folder === undefined ? ["Own", "own"] : ["Cluster", "cluster_id"];
    const rows = backups.map((backup) => ["time", "bytes", member, "name"].map((key) => display(backup[key])));
    const spans = windows.map((each) => [windowText(String(each["from"]), String(each["to"])), display(each[member])]);
    const below = spans.length === 0 ? "" : `\n${table(["Restorable", title], spans)}`;
    return print(context, format, {
      body: { backups, windows },
      table: () =>
        rows.length === 0 ? "There is no scheduled backup.\n" : table(["Time", "Bytes", title, "Name"], rows) + below,
    });
  },
});

async function ofSchedule(api: ServerApi, name: string): Promise<Listing> {
  const { json } = await api.call({ method: "GET", path: `sys/storage/raft/snapshot-auto/backups/${name}` });
  return { backups: json?.data?.["backups"] ?? [], windows: json?.data?.["windows"] ?? [] } as Listing;
}

async function inFolder(context: Context, folder: string, flags: BucketFlags): Promise<Listing> {
  const { listWindows, surveyBackups } = await import("@strongroom/server/backups");
  const store = await folderStore(context, folder, flags);
  const all = await surveyBackups(store, "");
  const windows: Listed[] = [];
  for (const { clusterId, backups } of all) {
    const [{ owner }] = backups;
    for (const { fromMs, toMs } of (
      await listWindows(store, { owner, backups }, new AbortController().signal)
    ).reverse()) {
      const [from, to] = [new Date(fromMs).toISOString(), new Date(toMs).toISOString()];
      windows.push({ from, to, owner, cluster_id: clusterId });
    }
  }
  const backups = all
    .flatMap(({ clusterId, backups }) => backups.map((backup) => ({ ...backup, clusterId })))
    .sort((a, b) => b.timeMs - a.timeMs)
    .map(({ name, timeMs, bytes, owner, clusterId }) => {
      return { name, time: new Date(timeMs).toISOString(), bytes, owner, cluster_id: clusterId };
    });
  return { backups, windows };
}
