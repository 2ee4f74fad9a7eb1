/** What `status` shows about the backup schedules. */
import type { Connection } from "../../http/connection.ts";
import type { ServerApi } from "../../http/server-api.ts";
import { display } from "../../output/output.ts";
import { windowText } from "../../output/restore-window.ts";

type Span = Readonly<Record<"from" | "to", string>>;

interface BackupStatus {
  /** The spans that the leader has read back. Of each schedule, the newest comes first. */
  readonly restorable?: readonly (Span & { readonly schedule: string })[];
  /** The last drill of each schedule that has passed. */
  readonly drilled?: readonly Readonly<Record<"schedule" | "time", string>>[];
}

/** Has only the schedules that the token may read. */
export async function backupsOf(
  api: ServerApi,
  { token }: Connection,
  seal: Readonly<Record<string, unknown>>,
): Promise<BackupStatus> {
  if (token === undefined || seal["sealed"] === true) return {};
  const ask = async (method: "GET" | "LIST", path: string) =>
    (await api.send({ method, path: `sys/storage/raft/snapshot-auto/${path}` }).catch(() => undefined))?.json?.data;
  const restorable = [];
  const drilled = [];
  for (const schedule of ((await ask("LIST", "config"))?.["keys"] ?? []) as readonly string[]) {
    const status = (await ask("GET", `status/${schedule}`)) ?? {};
    const {
      restorable_from: from,
      restorable_to: to,
      restorable_earlier: earlier = [],
      last_drill_passed: time,
    } = status;
    const spans =
      typeof from === "string" && from !== "" ? [{ from, to: String(to) }, ...(earlier as readonly Span[])] : [];
    restorable.push(...spans.map((span) => ({ schedule, ...span })));
    if (typeof time === "string" && time !== "") drilled.push({ schedule, time });
  }
  return { ...(restorable.length > 0 && { restorable }), ...(drilled.length > 0 && { drilled }) };
}

export function backupRows({ restorable = [], drilled = [] }: BackupStatus): string[][] {
  return [
    ...restorable.map(({ schedule, from, to }) => [`Restorable (${display(schedule)})`, windowText(from, to)]),
    ...drilled.map(({ schedule, time }) => [`Drilled (${display(schedule)})`, display(time.replace(/\.\d+/, ""))]),
  ];
}
