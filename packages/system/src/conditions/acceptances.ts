/** The subjects of conditions that an operator has accepted (docs/formats/settings.md). */
import { hash } from "node:crypto";
import type { Barrier } from "@strongroom/barrier";
import { SYSTEM_SCOPE } from "@strongroom/core/common";
import { JsonRow } from "@strongroom/logical";
import {
  type ConditionKind,
  type ConditionState,
  type ConditionSubject,
  mergeStates,
  toUuid,
} from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";

export interface Acceptance {
  readonly kind: string;
  readonly severity: ConditionKind["severity"];
  /** The member that has the condition, or 0 if all members report it alike. */
  readonly nodeId: number;
  readonly subject: string;
  /** The subject is open again once it stands for more objects. */
  readonly count: number;
  /** For a kind with `hasManySubjects`, in place of `subject` and `count`: the subjects' fingerprints, with spaces between them. */
  readonly fingerprints?: string;
  readonly reason: string;
  readonly untilMs: number;
}

const PATH = "core/accepted-conditions";
const ROW = new JsonRow<{ readonly clusterId: string; readonly accepted: readonly Acceptance[] }>(
  "the accepted conditions",
  { version: 1 },
);

/** Returns those that have not ended. A restored cluster has faults of its own, so it inherits none. */
export function readAcceptances(tx: Transaction, barrier: Barrier, nowMs: number): readonly Acceptance[] {
  const row = ROW.read(barrier.view(tx, SYSTEM_SCOPE), PATH);
  return row?.clusterId === toUuid(barrier.clusterId) ? row.accepted.filter(({ untilMs }) => untilMs > nowMs) : [];
}

export function writeAcceptances(tx: Transaction, barrier: Barrier, accepted: readonly Acceptance[]): void {
  ROW.write(barrier.view(tx, SYSTEM_SCOPE), PATH, { clusterId: toUuid(barrier.clusterId), accepted });
}

/** Returns the `nodeId` of an acceptance of what a member reports. */
export function ownerOf({ scope, isAboutPeers }: ConditionKind, reporterId: number): number {
  return scope === "cluster" || isAboutPeers ? 0 : reporterId;
}

/** Returns 72 bits that stand for a subject. One that is open for another reason has other ones. */
export function fingerprintOf({ name, code = "" }: ConditionSubject): string {
  return hash("sha256", `${code} ${name}`, "base64url").slice(0, 12);
}

/** Moves the accepted subjects into states of their own. */
export function withAcceptances(
  states: readonly ConditionState[],
  accepted: readonly Acceptance[],
  reporterId = 0,
): readonly ConditionState[] {
  return states.flatMap((state) => {
    const { kind } = state;
    const candidates = accepted.filter(
      (each) => each.kind === kind.name && each.severity === kind.severity && each.nodeId === ownerOf(kind, reporterId),
    );
    if (candidates.length === 0) return state;
    const byKey = new Map(
      candidates.flatMap((each) => (each.fingerprints?.split(" ") ?? [each.subject]).map((key) => [key, each])),
    );
    const groups = Map.groupBy(state.subjects, (subject) => {
      const acceptance = byKey.get(kind.hasManySubjects ? fingerprintOf(subject) : subject.name);
      return acceptance && (subject.count ?? 1) <= acceptance.count ? acceptance : undefined;
    });
    const apart = [...groups].flatMap(([acceptance, subjects]) => (acceptance ? { kind, subjects, acceptance } : []));
    return [{ ...state, subjects: groups.get(undefined) ?? [] }, ...mergeStates(apart)];
  });
}
