/** The list of open conditions, as `sys/conditions` returns it. Commands and the console show it and add nothing. */
import type { ConditionKind, ConditionState, ConditionSubject } from "./condition.ts";
import type { MetricsSnapshot } from "./metrics.ts";
import { shellQuoted } from "./shell-quote.ts";
import { type Verdict, verdictOf } from "./verdict.ts";

export type ReportedCondition = Pick<ConditionKind, "severity" | "scope" | "summary" | "remedy"> & {
  readonly kind: string;
  /** `unknown` means that the check has no result. */
  readonly state: "open" | "unknown";
  /** The earliest start of a subject in RFC 3339, or null if none is known. */
  readonly since: string | null;
  /** The number of subjects, or null if the client may not see them. */
  readonly count: number | null;
  /** The first subjects, oldest first. An unknown condition has one without a name, which gives the reason. */
  readonly subjects: readonly { readonly name: string; readonly detail: string; readonly code?: string }[];
};

export type ConditionReport = {
  /** The order is: those that keep the node from serving, other critical ones, warnings, and checks without a result. */
  readonly conditions: readonly ReportedCondition[];
  /** Names what the list leaves out, in whole sentences. */
  readonly unseen: readonly string[];
  /** Answers "Is nothing wrong?". */
  readonly verdict: Verdict;
};

const SUBJECTS_SHOWN = 10;

/** Returns the conditions of the threads whose metrics these are. */
export function statesIn(snapshots: readonly MetricsSnapshot[]): readonly ConditionState[] {
  return snapshots.flatMap(({ conditions = [] }) => conditions);
}

/** Without `showsSubjects`, only public kinds have their subjects. */
export function conditionReport({
  states,
  showsSubjects,
  unseen = [],
}: {
  readonly states: readonly ConditionState[];
  readonly showsSubjects: boolean;
  readonly unseen?: readonly string[];
}): ConditionReport {
  const rank = ({ kind, subjects }: ConditionState): number => {
    if (subjects.length === 0) return 3;
    return kind.severity === "warning" ? 2 : Number(kind.isPublic !== true);
  };
  const conditions = mergeStates(states)
    .filter(({ subjects, doubt }) => subjects.length > 0 || doubt !== undefined)
    .sort((a, b) => rank(a) - rank(b) || (a.kind.name < b.kind.name ? -1 : 1))
    .map((state) => reported(state, showsSubjects || state.kind.isPublic === true));
  const inState = (wanted: string) => conditions.filter(({ state }) => state === wanted);
  const verdict = verdictOf({
    against: inState("open").map(({ summary }) => summary),
    doubts: [...inState("unknown").map(({ kind }) => `The check for ${kind} has no result.`), ...unseen],
  });
  return { conditions, unseen, verdict };
}

/** Returns one state for each kind, without the kinds that an open condition supersedes. */
export function mergeStates(states: readonly ConditionState[]): readonly ConditionState[] {
  const hidden = new Set(states.flatMap(({ kind, subjects }) => (subjects.length > 0 && kind.supersedes) || []));
  const merged = new Map<string, ConditionState>();
  for (const { kind, subjects, doubt } of states) {
    if (hidden.has(kind.name)) continue;
    const before = merged.get(kind.name);
    const all = oldestOfEach([...(before?.subjects ?? []), ...subjects]);
    merged.set(kind.name, { kind, subjects: all, doubt: before?.doubt ?? doubt });
  }
  return [...merged.values()];
}

export function countOf(subjects: readonly ConditionSubject[]): number {
  return subjects.reduce((sum, { count = 1 }) => sum + count, 0);
}

function oldestOfEach(subjects: ConditionSubject[]): readonly ConditionSubject[] {
  const startOf = ({ sinceMs = Number.MAX_SAFE_INTEGER }: ConditionSubject): number => sinceMs;
  const byName = new Map<string, ConditionSubject>();
  for (const subject of subjects.sort((a, b) => startOf(a) - startOf(b)))
    if (!byName.has(subject.name)) byName.set(subject.name, subject);
  return [...byName.values()];
}

function reported({ kind, subjects, doubt }: ConditionState, showsSubjects: boolean): ReportedCondition {
  const isOpen = subjects.length > 0;
  const all: readonly ConditionSubject[] = isOpen ? subjects : [{ name: "", detail: doubt }];
  const shown = (showsSubjects ? all : [])
    .map(({ name, detail = "", code }) => ({ name, detail, ...(code && { code }) }))
    .filter(({ name, detail }) => name !== "" || detail !== "")
    .slice(0, SUBJECTS_SHOWN);
  const first = shown.find(({ name }) => name !== "")?.name;
  const sinceMs = subjects[0]?.sinceMs;
  return {
    kind: kind.name,
    severity: kind.severity,
    scope: kind.scope,
    state: isOpen ? "open" : "unknown",
    summary: kind.summary,
    remedy: kind.remedy.replaceAll("SUBJECT", () => (first === undefined ? "NAME" : shellQuoted(first))),
    since: sinceMs === undefined ? null : new Date(sinceMs).toISOString(),
    count: showsSubjects ? countOf(subjects) : null,
    subjects: shown,
  };
}
