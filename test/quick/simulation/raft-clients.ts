/** The clients of a Raft group: writes and reads at any node, and occasionally an operator's request. */
import {
  type ConfChangeSingle,
  type ConfChangeType,
  type NodeId,
  type RawNode,
  type ReadState,
  toIndex,
} from "@strongroom/raft";
import type { RaftGroup } from "./raft-group.ts";
import type { RaftMember } from "./raft-member.ts";
import { violated } from "./violation.ts";

/** Few enough during recovery for members with the smallest limits to catch up. */
const CALM_WRITES = 3;
const WRITES = 50;

export class RaftClients {
  readonly #group: RaftGroup;
  /** By context: the commit index when the read was requested. */
  readonly #reads = new Map<number, number>();
  #asked = 0;
  #written = 0;

  constructor(group: RaftGroup) {
    this.#group = group;
  }

  /** `committed`: the highest commit index known anywhere at the time of the request. */
  request(member: RaftMember, raw: RawNode, committed: number): void {
    const { choices, isFaulty, swarm, tally } = this.#group;
    const draw = choices.below(100);
    if (draw < (isFaulty ? WRITES : CALM_WRITES)) this.#write(member, raw);
    else if (draw < 90) this.#read(raw, committed);
    else if (isFaulty && choices.chance(swarm.faults.membership)) this.#changeMembership(raw);
    else if (isFaulty && choices.chance(swarm.faults.transfer)) {
      tally.fault("transfer");
      raw.transferLeadership(this.#anyId());
    } else if (isFaulty && choices.chance(swarm.faults.forget)) {
      tally.fault("forget leader");
      raw.forgetLeader();
    } else if (choices.chance(swarm.faults.compact)) this.#compact(member);
  }

  answered(node: NodeId, { index, context }: ReadState): void {
    const committedThen = this.#reads.get(context);
    // Duplicated messages answer twice.
    if (committedThen === undefined) return;
    this.#reads.delete(context);
    this.#group.tally.mark("read confirmed");
    if (index < committedThen)
      violated("linearizability", `a read at node ${node} got ${index}, ${committedThen} was committed before it`);
  }

  #write(member: RaftMember, raw: RawNode): void {
    const { choices, tally, transcript } = this.#group;
    const data = Array.from({ length: 1 + choices.below(3) }, () => this.#payload());
    const { term } = raw.basicStatus();
    const result = raw.propose(data);
    transcript?.note(`node ${member.id} is asked to write ${data.length}: ${result.ok ? "taken" : result.reason}`);
    if (!result.ok) tally.mark(`proposal dropped: ${result.reason}`);
    else if (result.lastIndex > 0 && raw.termAt(result.lastIndex) !== term)
      violated("a proposal is where it was said to be", `node ${member.id}, index ${result.lastIndex}`);
  }

  #read(raw: RawNode, committed: number): void {
    const context = ++this.#asked;
    this.#reads.set(context, committed);
    raw.readIndex(context);
  }

  #payload(): Uint8Array {
    const data = new Uint8Array(4);
    new DataView(data.buffer).setUint32(0, ++this.#written);
    return data;
  }

  // Any change that leaves a voter, including the leader's own removal.
  #changeMembership(raw: RawNode): void {
    if (raw.basicStatus().state !== "StateLeader") return;
    const { choices, tally, transcript } = this.#group;
    const types: readonly ConfChangeType[] = ["ConfChangeAddNode", "ConfChangeAddLearnerNode", "ConfChangeRemoveNode"];
    const changes: ConfChangeSingle[] = Array.from({ length: choices.below(4) }, () => ({
      type: choices.pick(types),
      nodeId: this.#anyId(),
    }));
    const left = new Set<NodeId>(raw.confState().voters);
    for (const { type, nodeId } of changes) {
      if (type === "ConfChangeAddNode") left.add(nodeId);
      else left.delete(nodeId);
    }
    if (left.size === 0) return;
    tally.fault("membership change");
    transcript?.note(`change of membership: ${JSON.stringify(changes)}`);
    const result = raw.proposeConfChange({
      transition: choices.chance(30) ? "ConfChangeTransitionJointImplicit" : "ConfChangeTransitionAuto",
      changes,
      context: new Uint8Array(0),
    });
    if (!result.ok) tally.mark(`proposal dropped: ${result.reason}`);
  }

  #compact({ disk }: RaftMember): void {
    // Truncates the log at or below the snapshot that a restart would use, often well below.
    const upTo = toIndex(Math.max(0, disk.snapshot().metadata.index - this.#group.choices.below(10)));
    if (upTo < disk.firstIndex()) return;
    disk.compact(upTo);
    this.#group.tally.mark("log compacted");
  }

  #anyId(): NodeId {
    return this.#group.choices.pick([...this.#group.members.keys()]);
  }
}
