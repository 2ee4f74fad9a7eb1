/** Answers whether a known holder of a secret is behind its current version. `consumers -wait`, the console and rotations ask. */
import type { Endpoints } from "@strongroom/core/endpoint";
import { type Verdict, verdictOf } from "@strongroom/runtime";
import { displayName } from "./consumer-name.ts";
import { countReaders } from "./readers.ts";
import { consumedAt } from "./reports.ts";
import { type Holder, type Survey, survey } from "./survey.ts";

export interface Question {
  /** Readers that do not report, and all that may hide one, then do not count. */
  readonly acceptsReaders: boolean;
  /** False for a secret of which the client may learn only counts. */
  readonly shows: (path: string) => boolean;
  /** Further doubts, which nothing accepts. */
  readonly doubts: readonly string[];
}

const NAMES_SHOWN = 5;
const SINCE = "24h";

/** The reasons name no reader, since that takes the right to search the audit trail. */
export function consumerVerdict({ holders, lagging, search }: Survey, question: Question): Verdict {
  const { acceptsReaders, shows, doubts } = question;
  // In a folder, one consumer holds several secrets.
  const consumers = (test: (holder: Holder) => boolean): Subjects =>
    Array.from(
      Map.groupBy(holders.filter(test), ({ report }) => nameOf(report)),
      ([name, held]) => (held.some(({ path }) => shows(path)) ? name : undefined),
    );
  const outdated = (kind: Holder["gap"]): Subjects =>
    consumers(({ shown, gap }) => shown === "outdated" && gap === kind);
  const silent = consumers(({ shown }) => shown === "silent");
  const failed = consumers(({ turn }) => turn === "failed");
  const inTurn = consumers(({ turn, shown }) => turn === "overdue" || (turn === "running" && shown === "current"));
  const followers = lagging.map((path) => (shows(path) ? path : undefined));
  const against = [
    ...counted(outdated(undefined), "consumer", "an old version"),
    ...counted(outdated("lacks"), "consumer", "yet to get a secret of the folder"),
    ...counted(outdated("keeps"), "consumer", "kept a value that was removed"),
    ...counted(silent, "silent consumer", "an old version"),
    ...counted(failed, "consumer", "failed in a rollout"),
    ...counted(inTurn, "consumer", "yet to finish a turn in a rollout"),
    ...counted(followers, "follower", "not received the change"),
  ];
  if (acceptsReaders) return verdictOf({ against, doubts });
  const { old, unattributed } = countReaders(search?.readers ?? []);
  const readers = (length: number, predicate: string): readonly string[] =>
    counted(Array.from({ length }), "reader", predicate);
  const kinds = [...new Set(search?.gaps.map(({ kind }) => kind))].join(", ");
  const gaps = [
    search === undefined && "readers that do not report were not searched for",
    kinds !== "" && `the search for readers is incomplete (${kinds})`,
  ].filter((gap) => gap !== false);
  return verdictOf({
    against: [...against, ...readers(old, "last read an old version, without reporting")],
    doubts: [
      ...doubts,
      ...readers(unattributed, "last read an old version, and may belong to a consumer that does not name its reads"),
      ...gaps,
    ],
  });
}

/** The verdict for a job of an engine. It searches the audit trail only if the reports leave the answer open. */
export const verdictForJob: Endpoints["consumerVerdict"] = async (services, { tx, pacer }, path) => {
  const nowMs = services.dependencies.store.logTimeMs();
  const asked = consumedAt(services, tx, path, nowMs);
  const question = { acceptsReaders: false, shows: () => true, doubts: [] };
  const ask = async (since: string): Promise<Verdict> => {
    const { holders, ...found } = await survey(services, { tx, nowMs, pacer }, asked, since);
    // A job waits before it ends an old value, which a consumer without the secret cannot have.
    return consumerVerdict({ ...found, holders: holders.filter(({ gap }) => gap !== "lacks") }, question);
  };
  const byReports = await ask("");
  return byReports.answer === "no" ? byReports : ask(SINCE);
};

type Subjects = readonly (string | undefined)[];

/** Returns no sentence for no subject. A subject without a name is only counted. */
function counted(subjects: Subjects, noun: string, predicate: string): readonly string[] {
  if (subjects.length === 0) return [];
  const names = subjects
    .filter((name) => name !== undefined)
    .sort()
    .slice(0, NAMES_SHOWN);
  const more = names.length < subjects.length ? ` and ${subjects.length - names.length} more` : "";
  const list = names.length === 0 ? "" : `: ${names.join(", ")}${more}`;
  return [`${subjects.length} ${noun}${subjects.length === 1 ? " has" : "s have"} ${predicate}${list}`];
}

function nameOf(report: Holder["report"]): string {
  return `${displayName(report)} (${report.identity})`;
}
