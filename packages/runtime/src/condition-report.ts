/** The list of open conditions, as `sys/conditions` returns it. Commands and the console show it and add nothing. */
import { type ConditionKind, type ConditionState, type ConditionSubject, NOT_CHECKED } from "./condition.ts";
import type { MetricsSnapshot } from "./metrics.ts";
import { shellQuoted } from "./shell-quote.ts";
import { type Verdict, verdictOf } from "./verdict.ts";

export type ReportedCondition = Pick<ConditionKind, "severity" | "scope" | "summary" | "remedy"> & {
  readonly kind: string;
  /** `unknown` means that the check has no result. */
  readonly state: "open" | "unknown" | "accepted";
  /** Set if the condition is that of another member. The summary names it too. */
  readonly member?: string;
  /** The end in RFC 3339. The reason is empty unless the client may read all conditions. */
  readonly acceptance?: { readonly reason: string; readonly until: string };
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
  /** Those that an operator has accepted, if there are any. The verdict ignores them. */
  readonly accepted?: readonly ReportedCondition[];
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

/** Returns an unknown state for each of the kinds whose check no thread has begun. */
export function uncheckedIn(snapshots: readonly MetricsSnapshot[], kinds: readonly ConditionKind[]): ConditionState[] {
  const begun = new Set(statesIn(snapshots).map(({ kind }) => kind.name));
  return kinds.filter(({ name }) => !begun.has(name)).map((kind) => ({ kind, subjects: [], doubt: NOT_CHECKED }));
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
  const all = mergeStates(states)
    .filter(({ subjects, doubt }) => subjects.length > 0 || doubt !== undefined)
    .sort((a, b) => rank(a) - rank(b) || (keyOf(a) < keyOf(b) ? -1 : 1))
    .map((state) => reported(state, showsSubjects || state.kind.isPublic === true));
  const inState = (wanted: string) => all.filter(({ state }) => state === wanted);
  const verdict = verdictOf({
    against: inState("open").map(({ summary }) => summary),
    doubts: [...inState("unknown").map(({ kind }) => `The check for ${kind} has no result.`), ...unseen],
  });
  const [conditions, accepted] = [all.filter(({ state }) => state !== "accepted"), inState("accepted")];
  return { conditions, ...(accepted.length > 0 && { accepted }), unseen, verdict };
}

/** Returns one state for each kind, member and acceptance, without the kinds that an open condition of the member supersedes. */
export function mergeStates(states: readonly ConditionState[]): readonly ConditionState[] {
  const superseding = states.filter(
    ({ kind, subjects, acceptance }) => kind.supersedes && subjects.length > 0 && !acceptance,
  );
  const merged = new Map<string, ConditionState>();
  for (const state of states) {
    if (superseding.some(({ kind, member }) => member === state.member && kind.supersedes?.includes(state.kind.name)))
      continue;
    const before = merged.get(keyOf(state));
    const subjects = oldestOfEach([...(before?.subjects ?? []), ...state.subjects]);
    merged.set(keyOf(state), { ...state, subjects, doubt: before?.doubt ?? state.doubt });
  }
  return [...merged.values()];
}

function keyOf({ kind, member, acceptance }: ConditionState): string {
  return [kind.name, member, acceptance?.untilMs, acceptance?.reason].join("\0");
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

function reported(state: ConditionState, showsSubjects: boolean): ReportedCondition {
  const { kind, subjects, doubt, member, acceptance } = state;
  const isOpen = subjects.length > 0;
  const where = member === undefined ? "" : `On ${member}: `;
  const all: readonly ConditionSubject[] = isOpen ? subjects : [{ name: "", detail: where + doubt }];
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
    state: acceptance ? "accepted" : isOpen ? "open" : "unknown",
    ...(member !== undefined && { member }),
    ...(acceptance && { acceptance: { reason: acceptance.reason, until: new Date(acceptance.untilMs).toISOString() } }),
    summary: where + kind.summary,
    remedy: kind.remedy.replaceAll("SUBJECT", () => (first === undefined ? "NAME" : shellQuoted(first))),
    since: sinceMs === undefined ? null : new Date(sinceMs).toISOString(),
    count: showsSubjects ? countOf(subjects) : null,
    subjects: shown,
  };
}
