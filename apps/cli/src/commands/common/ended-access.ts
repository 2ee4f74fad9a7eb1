/** Reports what a client still reaches and knows in a folder after its access has ended, and offers to mark the known values. */
import {
  type Api,
  EARLIER_VALUES,
  endedText,
  type Folder,
  markDue,
  named,
  type Reads,
  type Recipient,
  readsBy,
  UNCHECKED_WAYS,
  unreviewedLines,
  type Ways,
} from "@strongroom/workflows/shares";
import type { Context } from "../../input/context.ts";
import { explained, linesOf } from "./shared-folder.ts";

export const MARK_DUE_FLAG = {
  "mark-due": {
    kind: "switch",
    help: "Mark the values that NAME has read or written, also in earlier versions, without asking.",
  },
} as const;

interface Wish {
  readonly api: Api;
  readonly folder: Folder;
  readonly from: Recipient;
  /** The search for the known values, if it has begun. */
  readonly search?: Promise<Reads>;
  /** False for a format other than the table, which gets only the result. */
  readonly prints: boolean;
  readonly marks: "always" | "ask" | "offer" | "never";
}

export interface Known {
  readonly read: readonly string[];
  readonly read_verdict: Reads["verdict"];
  readonly due: readonly string[] | undefined;
}

export function markingOf(flags: { readonly "mark-due": boolean; readonly "non-interactive": boolean }): Wish["marks"] {
  if (flags["mark-due"]) return "always";
  return flags["non-interactive"] ? "offer" : "ask";
}

export function waysText(ways: Ways, from: Recipient, folder: Folder): string {
  const { verdict, review } = ways;
  const unreviewed = unreviewedLines(ways, from, folder);
  if (unreviewed !== undefined) return linesOf(unreviewed);
  return linesOf([
    ...(verdict.answer === "yes" ? [endedText(from, folder)] : listed("Not ended:", verdict.reasons)),
    ...listed("Review, because a next login could get these:", review),
    UNCHECKED_WAYS,
  ]);
}

export async function reportKnown({ terminal }: Context, wish: Wish): Promise<Known> {
  const { api, folder, from, prints, marks, search = readsBy(api, folder, from) } = wish;
  const reads = await search;
  if (prints) terminal.out(readsText(reads, named(from)));
  const isOffered = reads.marking !== undefined && marks !== "never";
  const ask = isOffered && prints && marks === "ask" ? terminal.ask : undefined;
  const answer = await ask?.("Mark them as due, so that they get new values? [y/N] ");
  const isWanted = isOffered && (marks === "always" || /^y(?:es)?$/i.test(answer?.trim() ?? ""));
  const due = isWanted ? await explained(markDue(api, reads)) : undefined;
  // Only the share knew that the name is an application's.
  const fullName = from.kind === "application" ? ` and the name application:${from.name}` : "";
  const hint = `To mark them as due, repeat the command with -mark-due${fullName}.`;
  const offer = isOffered && answer === undefined ? [hint] : [];
  if (prints) terminal.out(linesOf(due === undefined ? offer : [dueText(due.length)]));
  return { read: reads.paths, read_verdict: reads.verdict, due };
}

function readsText({ names, marking, verdict, isUnsearched }: Reads, whom: string): string {
  const read = listed(`Replace, because ${whom} has read or written these:`, names);
  const gaps = verdict.answer === "yes" ? [] : verdict.reasons.map((reason) => `Not searched: ${reason}.`);
  if (isUnsearched) return linesOf([`Replace: unknown. Each value that ${whom} could read may be known.`, ...gaps]);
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
