import { setTimeout as sleep } from "node:timers/promises";
import { EXIT, LocalError } from "../../../errors.ts";
import type { ServerApi } from "../../../http/server-api.ts";
import { FORMAT_FLAG } from "../../../output/format.ts";
import { print } from "../../../output/output.ts";
import { withoutControls } from "../../../output/stream-output.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";

const ROOT = "sys/storage/raft/snapshot-auto";
const POLL_MS = { first: 100, max: 2000 } as const;

/** The end of a run. One that has failed has an error, and no file. */
interface Outcome {
  readonly schedule: string;
  readonly time: string;
  readonly url: string;
  readonly bytes: number;
  readonly error: string;
}

export const operatorRaftSnapshotTake: Command = defineApiCommand({
  usage: "[options] [SCHEDULE...]",
  description: `Has the leader take a backup now, into the folder or bucket of each SCHEDULE (default: all), and waits until it is verified. The backup has all writes from before the command. It counts towards the schedule's retain, and the next one follows after a whole interval.

The exit code is 2 if a backup has failed; the leader then keeps trying. To save a backup on this machine, use "operator raft snapshot save".

  strongroom operator raft snapshot take
  strongroom operator raft snapshot take hourly`,
  flags: FORMAT_FLAG,
  positional: { min: 0, max: Number.POSITIVE_INFINITY },
  async run(context, { connect, format, positional }) {
    const api = connect({ wrapTtl: undefined });
    const backups: Outcome[] = [];
    for (const name of positional.length > 0 ? new Set(positional) : await scheduleNames(api)) {
      if (context.terminal.interactive) context.terminal.error(`Taking a backup of ${withoutControls(name)}...\n`);
      backups.push(await take(api, name));
    }
    await print(context, format, { body: { backups }, table: () => backups.map(lineOf).join("") });
    return backups.some(({ error }) => error !== "") ? EXIT.remote : EXIT.ok;
  },
});

async function scheduleNames(api: ServerApi): Promise<readonly string[]> {
  const { json } = await api.call({ method: "LIST", path: `${ROOT}/config` }, [404]);
  const names = (json?.data?.["keys"] ?? []) as readonly string[];
  if (names.length > 0) return names;
  throw new LocalError(
    `No backups are scheduled. "strongroom path-help ${ROOT}/config/NAME" shows how to add a schedule, and "operator raft snapshot save" needs none.`,
  );
}

/** Waits for a run that begins after the request. One that had begun before it plans the next anew, so the request is repeated. */
async function take(api: ServerApi, schedule: string): Promise<Outcome> {
  const timeOf = (text: unknown): number => Date.parse(String(text));
  const request = async (): Promise<number> => {
    const { json } = await api.call({ method: "PUT", path: `${ROOT}/take/${schedule}` });
    return timeOf(json?.data?.["next_snapshot_start"]);
  };
  const requestedMs = await request();
  let dueMs = requestedMs;
  for (let pauseMs: number = POLL_MS.first; ; pauseMs = Math.min(POLL_MS.max, pauseMs * 1.5)) {
    await sleep(pauseMs);
    const { data: status } = await api.get(`${ROOT}/status/${schedule}`);
    if (!status) throw new LocalError(`The schedule ${schedule} was deleted.`);
    const time = String(status["last_snapshot_start"]);
    if (timeOf(time) >= requestedMs) {
      const error = String(status["last_snapshot_error"]);
      if (error !== "") return { schedule, time, url: "", bytes: 0, error };
      return {
        schedule,
        time,
        url: String(status["last_snapshot_url"]),
        bytes: Number(status["last_success_bytes"]),
        error,
      };
    }
    if (timeOf(status["next_snapshot_start"]) > dueMs) dueMs = await request();
  }
}

function lineOf({ schedule, url, bytes, error }: Outcome): string {
  const line =
    error === ""
      ? `Success! The backup of ${schedule} is verified: ${url} (${bytes} bytes)`
      : `The backup of ${schedule} has failed: ${error}`;
  return `${withoutControls(line)}\n`;
}
