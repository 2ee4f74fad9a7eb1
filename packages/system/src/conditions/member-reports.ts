/** The conditions of the other members, which a node asks for when an operator does. */
import { type ClusterMember, type ClusterSummary, memberName } from "@strongroom/core/node";
import type { ConditionState } from "@strongroom/runtime";
import { type Acceptance, withAcceptances } from "./acceptances.ts";
import { MEMBER_OFFLINE, MEMBER_SEALED, SEALED } from "./node-conditions.ts";

/** A member's answer about itself (docs/formats/peer.md). */
export interface OwnReport {
  readonly states: readonly ConditionState[];
  /** False if it is sealed, or if one of its threads has not answered. */
  readonly isComplete: boolean;
}

/** A silent member has no states. */
export type MemberReport = Pick<ClusterMember, "nodeId" | "name"> & Partial<OwnReport>;

export function askMembers(
  members: ClusterSummary["members"],
  ask: (nodeId: number) => Promise<OwnReport | undefined>,
): Promise<readonly MemberReport[]> {
  return Promise.all(
    members.map(async (member) => ({
      ...(member.online ? await ask(member.nodeId) : undefined),
      nodeId: member.nodeId,
      name: memberName(member),
    })),
  );
}

/** Returns the states of another member as this node shows them. What several members say of a third is shown once. */
export function statesOf({ nodeId, name, states }: MemberReport, accepted: readonly Acceptance[]): ConditionState[] {
  if (states === undefined) return [{ kind: MEMBER_OFFLINE, subjects: [], doubt: `${name} does not answer` }];
  const seen = states.map((state) =>
    state.kind.name === SEALED.name
      ? { kind: MEMBER_SEALED, subjects: state.subjects.map((subject) => ({ ...subject, name })) }
      : state,
  );
  return withAcceptances(seen, accepted, nodeId).map((state) =>
    state.kind.isAboutPeers ? state : { ...state, member: name },
  );
}
