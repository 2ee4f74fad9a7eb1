/** The command `kv unshare`. */
import { markDue, named, type Reads, readsBy, UNCHECKED_WAYS, type Unshared, unshare } from "@strongroom/sharing";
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
  description: `Takes back the share of a folder with a person, a group or an application, whose credentials end. The command says whether another way to the folder remains. It names the secrets that NAME has read, and offers to mark them as due in \`strongroom expiring\`. It can be repeated.

Exit codes: 0 if no way remains, 3 if one does or that is unknown, 1 and 2 for errors. With -mark-due, it is also 3 if the reads are not all known.

  strongroom kv unshare secret/shop ann
  strongroom kv unshare -mark-due secret/shop application:web`,
  flags: {
    ...CONNECTION_FLAGS,
    ...FORMAT_FLAG,
    ...MOUNT_FLAG,
    ...PLAN_FLAG,
    "mark-due": {
      kind: "switch",
      help: "Mark the secrets that still have a value that NAME has read, without asking.",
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
      terminal.out(outcomeText(ended, flags.plan, resultOf(ended, folder.path)) + waysText(ended));
    const reads = await readsBy(api, folder, from);
    const read = [...reads.versions.keys()].sort();
    if (format === "table") terminal.out(readsText(reads, named(from)));
    const isOffered = read.length > 0 && !flags.plan;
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
      table: () => linesOf(due === undefined ? offer : [dueText(due.length, reads)]),
    });
    const code = verdict === undefined ? EXIT.ok : exitCodeOf(verdict);
    return code === EXIT.ok && flags["mark-due"] ? exitCodeOf(reads.verdict) : code;
  },
});

function resultOf({ from, steps }: Unshared, folder: string): string {
  return steps.length === 0 ? "Nothing was changed." : `Success! Took back the share of ${folder} with ${named(from)}.`;
}

function waysText({ verdict }: Unshared): string {
  if (verdict === undefined) return "";
  if (verdict.answer === "yes") return `No other way to the folder remains.\n${UNCHECKED_WAYS}\n`;
  const head = verdict.answer === "no" ? "Another way remains:" : "It is unknown whether another way remains:";
  return linesOf([head, ...verdict.reasons.map((reason) => `  ${reason}`)]);
}

function readsText({ names, verdict }: Reads, whom: string): string {
  const read = names.map((name) => `  ${name}`);
  const doubts =
    verdict.answer === "yes" ? [] : [`The reads of ${whom} are not all known: ${verdict.reasons.join("; ")}.`];
  const none = doubts.length === 0 ? [`The audit trail has no read by ${whom} here.`] : [];
  return linesOf([...(read.length === 0 ? none : [`Read by ${whom}:`, ...read]), ...doubts]);
}

function dueText(count: number, { verdict }: Reads): string {
  if (count === 0)
    return verdict.answer === "yes" ? "None of them still has a value that was read." : "No secret was marked.";
  return `${count} ${count === 1 ? "secret needs" : "secrets need"} new values: see \`strongroom expiring\`.`;
}
