/** The subjects of conditions that an operator has accepted (docs/formats/settings.md). */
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
    const bySubject = new Map(candidates.map((each) => [each.subject, each]));
    const open: ConditionSubject[] = [];
    const apart: ConditionState[] = [];
    for (const subject of state.subjects) {
      const acceptance = bySubject.get(subject.name);
      if (acceptance && (subject.count ?? 1) <= acceptance.count) apart.push({ kind, subjects: [subject], acceptance });
      else open.push(subject);
    }
    return [{ ...state, subjects: open }, ...mergeStates(apart)];
  });
}
