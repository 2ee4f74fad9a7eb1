import { parseTimeMs } from "@strongroom/runtime";
import { listed } from "@strongroom/transfer";
import { EXIT, LocalError } from "../../../errors.ts";
import { rereadable } from "../../../input/piped-file.ts";
import { FORMAT_FLAG } from "../../../output/format.ts";
import { print } from "../../../output/output.ts";
import { ProgressBar } from "../../../output/progress-bar.ts";
import { withoutControls } from "../../../output/stream-output.ts";
import { archiveEndText } from "../../../reconcile/archive-end.ts";
import { reconcile } from "../../../reconcile/reconcile.ts";
import type { Revocation } from "../../../reconcile/revocations.ts";
import { type Command, defineApiCommand } from "../../common/api-command.ts";
import { transferApi } from "../../common/transfer-api.ts";
import { tasksText } from "./hold-tasks-text.ts";

const NOUNS: Readonly<Record<Revocation["kind"], string>> = {
  token: "tokens and wrapped responses",
  parent_token: "tokens without their children",
  logout: "tokens that were logged out",
  secret_id: "secret IDs",
  lease: "leases",
  certificate: "certificates",
  batch: "batch tokens of entities",
  offboarding: "offboarded clients",
  request: "prefixes of leases, and issuers",
  unnamed: "others",
};

export const operatorRaftHoldReconcile: Command = defineApiCommand({
  usage: "[options] [PATH...]",
  description: `Brings this restored cluster in line with what the old one did after the restored moment. It also works after the release of the hold. The token needs sudo in the root namespace.

It reads the audit records that the old nodes have archived beside the log. Give a PATH only for records that it reports as missing. Each PATH is an audit directory, a file of an audit device, a directory of such files, a pipe, or - for standard input.

It repeats offboardings, logouts and the revocations of tokens, secret IDs, leases and certificates, and spends what was unwrapped. It raises the numbers of CRLs, and skips the lost versions of transit keys. It lists the other lost writes in their order. "operator raft hold status" shows that list again.

The command can be repeated: it applies each revocation once, and adds its tasks to those of earlier runs. The exit code is 2 if a revocation could not be repeated, or if records are missing.

  strongroom operator raft hold reconcile
  strongroom operator raft hold reconcile -plan old/*/audit
  strongroom operator raft hold reconcile /var/log/strongroom/audit.log*`,
  flags: {
    ...FORMAT_FLAG,
    "lost-at": {
      kind: "string",
      value: "TIME",
      help: "The time at which the old cluster ended. If its archived log reaches within ten seconds of it, no records are needed.",
    },
    plan: { kind: "switch", help: "Show what would be done, and do nothing." },
  },
  positional: { min: 0, max: Number.POSITIVE_INFINITY },
  async run(context, { readConnection, flags, format, positional }) {
    const lostAtMs = flags["lost-at"] === undefined ? undefined : parseTimeMs(flags["lost-at"]);
    if (flags["lost-at"] !== undefined && lostAtMs === undefined)
      throw new LocalError("-lost-at takes a time such as 2026-01-02T15:04:05Z.");
    const files: string[] = [];
    for (const place of positional) files.push(await rereadable(context.terminal, place));
    const api = transferApi({ ...readConnection(), namespace: undefined }, 0);
    const progress = (label: string, total: number): ProgressBar => new ProgressBar(context.terminal, label, total);
    const result = await reconcile(api, { files, isPlan: flags.plan, lostAtMs }, progress);
    const { backupTime, reachedArchiveEnd, lastRecords, repeated, advanced, tasks, open, taskCount, isComplete } =
      result;
    const { end } = result;
    const data = {
      complete: isComplete,
      snapshot_time: backupTime,
      reached_archive_end: reachedArchiveEnd,
      complete_time: new Date(end.completeMs).toISOString(),
      unaccounted_until: new Date(end.oldEndMs).toISOString(),
      last_records: Object.fromEntries(lastRecords),
      copies_left_out: result.copies,
      revoked: repeated.map(({ kind, name, path, time }) => ({ kind, name, path, time })),
      crls: advanced,
      tasks,
    };
    const counts = [...Map.groupBy(repeated, ({ kind }) => kind)].map(([kind, all]) => `${NOUNS[kind]}: ${all.length}`);
    const moment =
      reachedArchiveEnd || end.knownBy !== "nothing"
        ? archiveEndText(end)
        : `The restored moment is ${data.complete_time}.`;
    const hasNone = counts.length === 0 && lastRecords.size > 0;
    const table = (): string =>
      `${moment}${hasNone ? " The records show nothing to revoke again." : ""}\n` +
      listed(
        "Last records",
        [...lastRecords].map(([node, time]) => withoutControls(`${node}: ${time}`)),
      ) +
      listed("Left out, as copies that never became the successor", result.copies) +
      listed(flags.plan ? "Will revoke again" : "Revoked again", counts) +
      listed(flags.plan ? "Will publish CRLs with higher numbers" : "Published CRLs with higher numbers", advanced) +
      (taskCount === 0 && !flags.plan ? "\nNothing is left to do.\n" : tasksText(open, taskCount));
    await print(context, format, { body: { data }, table });
    return isComplete || flags.plan ? EXIT.ok : EXIT.remote;
  },
});
