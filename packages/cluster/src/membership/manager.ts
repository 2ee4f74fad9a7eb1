/**
 * Membership changes, as commands. Each is one log entry with the configuration change and one command: both take
 * effect or neither, so the entry that adds a node also spends its join token. A node always joins as a learner and
 * becomes a voter only when it has caught up, since a voter that cannot follow weakens the quorum.
 */
import { type ConfChangeType, toNodeId } from "@strongroom/raft";
import { type Clock, StrongroomError, sleep, type Timers } from "@strongroom/runtime";
import {
  type CommandDraft,
  encodeRemoval,
  type Guard,
  type Revision,
  removedNodeKey,
  type Verdict,
  type WaitOptions,
} from "@strongroom/storage";
import type { ClusterClient } from "../port/cluster-client.ts";
import type { ClusterMember, ClusterStatus } from "../port/cluster-status.ts";
import type { WorkerStore } from "../port/worker-store.ts";
import { membershipMutation } from "../state/membership-change.ts";
import { decodeNodeRecord, demotedNodeKey, encodeNodeRecord, type NodeRecord, nodeKey } from "../state/node-record.ts";

/** The cluster rejects this membership change. */
export class MembershipError extends StrongroomError {
  readonly code:
    | "not_a_member"
    | "already_a_member"
    | "removed_node"
    | "not_caught_up"
    | "last_voter"
    | "quorum_at_risk"
    | "membership_conflict";

  constructor(code: MembershipError["code"], message: string) {
    super(message);
    this.code = code;
  }
}

export interface MembershipParts {
  readonly store: Pick<WorkerStore, "linearizableSnapshot" | "commitMembership">;
  readonly client: Pick<ClusterClient, "leaderStatus" | "transferLeadership">;
  readonly clock: Clock;
  readonly timers: Pick<Timers, "after">;
}

/** A learner within this many entries of the commit index is caught up. */
const CAUGHT_UP_ENTRIES = 1_024;
const TRANSFER_TIMEOUT_MS = 5_000;
/** Many heartbeats, at any pace. */
const HEARING_MS = 2_000;
const HEARING_PAUSE_MS = 20;

export class MembershipManager {
  readonly #parts: MembershipParts;

  constructor(parts: MembershipParts) {
    this.#parts = parts;
  }

  /**
   * Adds a node as a learner. `draft` takes effect in the same entry: it spends the join token. If the node was already
   * added with the same identity key, nothing changes and `draft` is ignored.
   */
  async addLearner(nodeId: number, record: NodeRecord, draft: CommandDraft, options: WaitOptions): Promise<void> {
    const present = await this.#read(nodeId, options);
    if (present.removed) throw removedError(nodeId);
    if (present.record !== undefined) {
      if (Buffer.from(present.record.identityPublicKey).equals(record.identityPublicKey)) return;
      throw new MembershipError(
        "already_a_member",
        "a node with this id is already a member; join again with an empty data directory",
      );
    }
    const guards: Guard[] = [
      { kind: "absent", key: removedNodeKey(nodeId) },
      { kind: "absent", key: nodeKey(nodeId) },
      ...draft.guards,
    ];
    const row = { kind: "put", key: nodeKey(nodeId), term: 0, value: encodeNodeRecord(record) } as const;
    await this.#change("ConfChangeAddLearnerNode", nodeId, { guards, mutations: [row, ...draft.mutations] }, options);
  }

  /** Makes a caught-up learner a voter. */
  async promote(nodeId: number, options: WaitOptions): Promise<void> {
    const status = await this.#parts.client.leaderStatus();
    const member = memberOf(status, nodeId);
    if (member.voter) return;
    if (!isCaughtUp(member, status))
      throw new MembershipError(
        "not_caught_up",
        "the node is offline or lags behind the leader; promote it when it has caught up",
      );
    const mutations = [{ kind: "delete", key: demotedNodeKey(nodeId) }] as const;
    const guards = await this.#unchanged(nodeId, options);
    await this.#change("ConfChangeAddNode", nodeId, { guards, mutations }, options);
  }

  /** Makes a voter a learner, or keeps a learner one: it replicates but does not vote until an operator promotes it. */
  async demote(nodeId: number, options: WaitOptions): Promise<void> {
    const status = await this.#parts.client.leaderStatus();
    const member = memberOf(status, nodeId);
    if (member.voter) await this.#relinquishVote(member, status);
    const mutations = [{ kind: "put", key: demotedNodeKey(nodeId), term: 0, value: new Uint8Array(0) }] as const;
    const guards = await this.#unchanged(nodeId, options);
    await this.#change("ConfChangeAddLearnerNode", nodeId, { guards, mutations }, options);
  }

  /** Removes a node permanently: its id is rejected from then on. */
  async removePeer(nodeId: number, options: WaitOptions): Promise<void> {
    const status = await this.#parts.client.leaderStatus();
    const member = memberOf(status, nodeId);
    if (member.voter) await this.#relinquishVote(member, status);
    const value = encodeRemoval(this.#parts.clock.wallMs());
    await this.#remove(nodeId, value, { guards: [], mutations: [] }, options);
  }

  /**
   * Removes a learner that has never acknowledged anything, and applies `draft` in the same entry. Returns false, and changes
   * nothing, for any other node. A new leader does not know what was acknowledged before its term, so this removes
   * only a learner that the present leader has added.
   */
  async removeUnreached(nodeId: number, draft: CommandDraft, options: WaitOptions): Promise<boolean> {
    const status = await this.#parts.client.leaderStatus();
    const { members, leadsSinceIndex } = status;
    const member = members.find((each) => each.nodeId === nodeId);
    // The status of a node that does not lead has no match.
    if (member?.match !== 0 || member.voter || member.permanentNonVoter === true) return false;
    const { revision } = await this.#read(nodeId, options);
    if (leadsSinceIndex === undefined || (revision?.index ?? 0) <= leadsSinceIndex) return false;
    await this.#remove(nodeId, encodeRemoval(0), draft, options);
    return true;
  }

  async #remove(nodeId: number, value: Uint8Array, draft: CommandDraft, options: WaitOptions): Promise<void> {
    const guards: Guard[] = [{ kind: "absent", key: removedNodeKey(nodeId) }, ...draft.guards];
    const mutations = [
      { kind: "put", key: removedNodeKey(nodeId), term: 0, value },
      { kind: "delete", key: nodeKey(nodeId) },
      { kind: "delete", key: demotedNodeKey(nodeId) },
      ...draft.mutations,
    ] as const;
    await this.#change("ConfChangeRemoveNode", nodeId, { guards, mutations }, options);
  }

  /** A voter can be removed only if another remains. A leader transfers leadership first, which avoids an election. */
  async #relinquishVote(member: ClusterMember, status: ClusterStatus): Promise<void> {
    const staying = ({ members }: ClusterStatus): readonly ClusterMember[] =>
      members.filter((other) => other.voter && other.nodeId !== member.nodeId);
    const stay = staying(status);
    if (stay.length === 0)
      throw new MembershipError(
        "last_voter",
        "the only voter cannot be removed or demoted; add and promote another node first",
      );
    const online = await this.#heardOf(stay.length >> 1, staying);
    if (2 * online.length <= stay.length)
      throw new MembershipError(
        "quorum_at_risk",
        `only ${online.length} of the ${stay.length} remaining voters are online, so the cluster would lose its quorum; ` +
          "bring one of them back, or remove one that is offline first",
      );
    if (member.leader) await this.transferLeadership(undefined);
  }

  /**
   * Resolves with the `candidates` that sent anything since the call, as soon as they are more than `few`. A node that
   * has just died still counts as online, but a live one sends something at each heartbeat.
   */
  async #heardOf(
    few: number,
    candidates: (status: ClusterStatus) => readonly ClusterMember[],
  ): Promise<readonly ClusterMember[]> {
    const { client, clock, timers } = this.#parts;
    const sinceMs = clock.monotonicMs();
    for (;;) {
      const askedMs = clock.monotonicMs();
      const status = await client.leaderStatus();
      const heard = candidates(status).filter(
        ({ leader, lastContactMs }) => leader || lastContactMs < askedMs - sinceMs,
      );
      if (heard.length > few || askedMs - sinceMs > HEARING_MS) return heard;
      await sleep(timers, HEARING_PAUSE_MS);
    }
  }

  /** Transfers leadership to `nodeId`, or to the most advanced voter that is online. Throws `MembershipError`. */
  async transferLeadership(nodeId: number | undefined): Promise<void> {
    const status = await this.#parts.client.leaderStatus();
    const target = nodeId === undefined ? mostAdvanced(status) : memberOf(status, nodeId);
    if (target === undefined || !target.voter || !target.online)
      throw new MembershipError(
        "not_caught_up",
        "leadership can only be transferred to another voter that is online; see the list of peers",
      );
    await this.#parts.client.transferLeadership(target.nodeId, { timeoutMs: TRANSFER_TIMEOUT_MS });
  }

  async #change(type: ConfChangeType, nodeId: number, draft: CommandDraft, options: WaitOptions): Promise<void> {
    const change = { transition: "ConfChangeTransitionAuto", changes: [{ type, nodeId: toNodeId(nodeId) }] } as const;
    // The MAC covers the command only, so the command names the change that it belongs to.
    const mutations = [...draft.mutations, membershipMutation(change)];
    const verdict: Verdict = await this.#parts.store.commitMembership({ ...draft, mutations }, change, options);
    switch (verdict.outcome) {
      case "applied":
        return;
      case "conflict":
        throw new MembershipError(
          "membership_conflict",
          "the membership was changed at the same time; check the list of peers and try again",
        );
      case "rejected":
        throw new MembershipError("membership_conflict", `the membership change was rejected: ${verdict.reason}`);
    }
  }

  /** Guards for a command that applies only while the node's row is unchanged. */
  async #unchanged(nodeId: number, options: WaitOptions): Promise<readonly Guard[]> {
    const { revision } = await this.#read(nodeId, options);
    const key = nodeKey(nodeId);
    // The first node did not join, so it has no record.
    return [revision === undefined ? { kind: "absent", key } : { kind: "point", key, revision }];
  }

  async #read(
    nodeId: number,
    options: WaitOptions,
  ): Promise<{ removed: boolean; record: NodeRecord | undefined; revision: Revision | undefined }> {
    using snapshot = await this.#parts.store.linearizableSnapshot(options);
    const row = snapshot.get(nodeKey(nodeId));
    return {
      removed: snapshot.get(removedNodeKey(nodeId)) !== undefined,
      record: row === undefined ? undefined : decodeNodeRecord(row.value),
      revision: row?.revision,
    };
  }
}

/**
 * True if a member's log is close enough to the leader's. Needs the leader's status. A member that has acknowledged
 * nothing may still wait for its snapshot, however short the log is.
 */
export function isCaughtUp(member: ClusterMember, status: ClusterStatus): boolean {
  const { online, match = 0 } = member;
  return online && match > 0 && match + CAUGHT_UP_ENTRIES >= status.commitIndex;
}

function mostAdvanced({ members }: ClusterStatus): ClusterMember | undefined {
  const others = members.filter((member) => member.voter && member.online && !member.leader);
  return others.toSorted((a, b) => (b.match ?? 0) - (a.match ?? 0))[0];
}

function memberOf(status: ClusterStatus, nodeId: number): ClusterMember {
  const member = status.members.find((candidate) => candidate.nodeId === nodeId);
  if (member === undefined)
    throw new MembershipError("not_a_member", "there is no member with this id; see the list of peers");
  return member;
}

function removedError(nodeId: number): MembershipError {
  return new MembershipError(
    "removed_node",
    `node ${nodeId} was removed from this cluster; to join again it needs an empty data directory, which gives it a new id`,
  );
}
