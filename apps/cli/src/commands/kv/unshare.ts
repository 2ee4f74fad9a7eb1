/** The command `kv unshare`. */
import {
  EARLIER_VALUES,
  endedText,
  markDue,
  named,
  type Reads,
  readsBy,
  UNCHECKED_WAYS,
  type Unshared,
  unshare,
} from "@strongroom/workflows/shares";
import { type Command, defineCommand } from "../../command.ts";
import { EXIT } from "../../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../../http/connection.ts";
import { MOUNT_FLAG } from "../../http/kv-path.ts";
import { FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { exitCodeOf } from "../../output/verdict.ts";
import { explained, linesOf, openFolder, outcomeText, PLAN_FLAG, warn } from "../common/shared-folder.ts";

export const kvUnshare: Command = defineCommand({
  usage: "[options] FOLDER NAME",
  description: `Takes back the share of a folder with a person, a group or an application, whose credentials end. The command names the shares, policies and credentials by which NAME still reaches the folder, and lists the roles and external groups by which a next login could. It names the secrets that still have a value which NAME has read or written there, and offers to mark them as due in \`strongroom expiring\`. It can be repeated.

Exit codes: 0 for "Ended", 3 for "Not ended", 1 and 2 for errors. The lists do not change the code.

  strongroom kv unshare secret/shop ann
  strongroom kv unshare -mark-due secret/shop application:web`,
  flags: {
    ...CONNECTION_FLAGS,
    ...FORMAT_FLAG,
    ...MOUNT_FLAG,
    ...PLAN_FLAG,
    "mark-due": {
      kind: "switch",
      help: "Mark the values that NAME has read or written, also in earlier versions, without asking.",
    },
  },
  async run(context, { flags, format, positional: [path = "", name = ""] }) {
    const { terminal } = context;
    const { api, folder } = await openFolder(connectionFrom(context, flags), path, flags.mount);
    const ended = await explained(unshare(api, { folder, name, plans: flags.plan }));
    const { from, verdict } = ended;
    warn(context, ended.notes);
    // The result is printed before the search, which may be slow or fail.
    if (format === "table")
      terminal.out(outcomeText(ended, flags.plan, resultOf(ended, folder.path)) + waysText(ended, folder.path));
    const reads = await readsBy(api, folder, from);
    const read = reads.paths;
    if (format === "table") terminal.out(readsText(reads, named(from)));
    const isOffered = reads.marking !== undefined && !flags.plan;
    const ask = flags["mark-due"] || flags["non-interactive"] || format !== "table" ? undefined : terminal.ask;
    const answer = isOffered ? await ask?.("Mark them as due, so that they get new values? [y/N] ") : undefined;
    const marks = isOffered && (flags["mark-due"] || /^y(?:es)?$/i.test(answer?.trim() ?? ""));
    const due = marks ? await explained(markDue(api, reads)) : undefined;
    // Only the share knew that the name is an application's.
    const fullName = from.kind === "application" ? ` and the name application:${from.name}` : "";
    const hint = `To mark them as due, repeat the command with -mark-due${fullName}.`;
    const offer = isOffered && answer === undefined ? [hint] : [];
    const data = { ...ended, read, read_verdict: reads.verdict, due };
    await print(context, format, {
      body: { data },
      table: () => linesOf(due === undefined ? offer : [dueText(due.length)]),
    });
    return verdict === undefined ? EXIT.ok : exitCodeOf(verdict);
  },
});

function resultOf({ from, steps }: Unshared, folder: string): string {
  return steps.length === 0
    ? "No share was changed."
    : `Success! Took back the share of ${folder} with ${named(from)}.`;
}

function waysText({ from, verdict, review }: Unshared, path: string): string {
  if (verdict === undefined) return "";
  return linesOf([
    ...(verdict.answer === "yes" ? [endedText(from, { path })] : listed("Not ended:", verdict.reasons)),
    ...listed("Review, because a next login could get these:", review),
    UNCHECKED_WAYS,
  ]);
}

function readsText({ names, marking, verdict }: Reads, whom: string): string {
  const read = listed(`Replace, because ${whom} has read or written these:`, names);
  const gaps = verdict.answer === "yes" ? [] : verdict.reasons.map((reason) => `Not searched: ${reason}.`);
  const none =
    gaps.length === 0
      ? `Replace: ${whom} has read or written no current value here.`
      : "Replace: none found, but not all records were searched.";
  return linesOf([...(read.length > 0 ? read : [none, ...(marking ? [EARLIER_VALUES] : [])]), ...gaps]);
}

function listed(heading: string, items: readonly string[]): readonly string[] {
  return items.length === 0 ? [] : [heading, ...items.map((item) => `  ${item}`)];
}

function dueText(count: number): string {
  if (count === 0) return "They are due if they return.";
  return `${count} ${count === 1 ? "secret needs" : "secrets need"} new values: see \`strongroom expiring\`.`;
}
