import { createReadStream } from "node:fs";
import { LocalError } from "../../../errors.ts";
import type { ApiRequest } from "../../../http/server-api.ts";
import type { Context } from "../../../input/context.ts";
import { rereadable } from "../../../input/piped-file.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../../output/format.ts";
import { printSecret } from "../../../output/secret-output.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";
import { MOMENT_FLAGS } from "./restore-source.ts";
import { fileSource, readSnapshot } from "./snapshot-file.ts";

export const operatorRaftSnapshotLoad: Command = defineApiCommand({
  usage: "[options] [FILE]",
  description: `Loads a backup beside the cluster's data, which it does not change. With the id that it prints, read, list and recover reach the secrets of the backup. The cluster verifies that it has signed the backup itself. With -until it loads the state of that moment, from the backup before it and the archived log; saved_at is then the time of the last write in it. One snapshot can be loaded at a time, for 72 hours. FILE can also be a pipe, or - for standard input.

  strongroom operator raft snapshot load backup.snap
  strongroom operator raft snapshot load -auto-snapshot-name=hourly
  strongroom operator raft snapshot load -auto-snapshot-name=main -until=20m`,
  flags: {
    "auto-snapshot-name": { kind: "string", value: "NAME", help: "Load from the folder or bucket of this schedule." },
    url: { kind: "string", value: "URL", help: "The schedule's backup to load.", default: "the newest" },
    until: { ...MOMENT_FLAGS.until, default: "the time of the backup" },
    timeline: { ...MOMENT_FLAGS.timeline, default: "the cluster's own" },
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
  },
  async run(context, { connect, flags, format, positional }) {
    const request = await loadRequest(context, positional[0], {
      schedule: flags["auto-snapshot-name"],
      url: flags.url,
      until: flags.until,
      timeline: flags.timeline,
    });
    // The response comes when the whole snapshot is verified.
    const api = connect({ timeoutMs: 0 });
    const { json = {} } = await api.call(request);
    return printSecret(context, format, json, flags.field);
  },
});

async function loadRequest(
  { terminal }: Context,
  file: string | undefined,
  { schedule, url, until, timeline }: Readonly<Record<"schedule" | "url" | "until" | "timeline", string | undefined>>,
): Promise<ApiRequest> {
  if (until === "") throw new LocalError("-until needs a time.");
  if (timeline === "") throw new LocalError("-timeline needs an id.");
  if (file === undefined && schedule !== undefined) {
    const path = `sys/storage/raft/snapshot-auto/snapshot-load/${schedule}`;
    return { method: "POST", path, body: JSON.stringify({ url, until, timeline }) };
  }
  if (until !== undefined) throw new LocalError("-until needs a schedule's archive. Name it with -auto-snapshot-name.");
  if (timeline !== undefined)
    throw new LocalError("-timeline needs a schedule's archive. Name it with -auto-snapshot-name.");
  if (file === undefined || schedule !== undefined || url !== undefined) {
    throw new LocalError("Give either a file, or a schedule with -auto-snapshot-name.");
  }
  // A damaged file is reported before it is sent.
  const path = await rereadable(terminal, file);
  await readSnapshot(fileSource(path));
  return { method: "POST", path: "sys/storage/raft/snapshot-load", upload: () => createReadStream(path) };
}
