/**
 * One member of a Raft group. The caller provides a clock, a disk and a network. Everything is synchronous and
 * deterministic: the same calls in the same order give the same results. In async mode (`asyncStorageWrites`), the
 * driver runs this loop
 *
 *     node.step(message) for each received message, node.tick() by the clock, node.propose(…)
 *     while (node.hasReady()) for (const message of node.ready().messages)
 *       MsgStorageAppend: to the log, in order; once it is durable, send or step its `responses`, in order
 *       MsgStorageApply:  to the state machine, in order; once that has applied, step its `responses`
 *       any other:        to the peer `message.to`; it may be lost, duplicated or reordered
 *
 * and applies a committed membership change with `applyConfChange` before it steps the response of the
 * `MsgStorageApply`. Once a snapshot is installed, skip the entries up to its index that still wait to be applied, but
 * not their responses. After a `RaftInvariantError`, or a failed write, the node must not be used again.
 */

import { encodeConfChange, encodeConfChangeV2 } from "./confchange/codec.ts";
import type { ConfChange, ConfChangeV2 } from "./confchange/conf-change.ts";
import type { RaftConfig } from "./config.ts";
import {
  type ConfState,
  type Entry,
  type EntryType,
  type HardState,
  type Index,
  isLocalTarget,
  LOCAL_APPEND_THREAD,
  LOCAL_APPLY_THREAD,
  type NodeId,
  type Snapshot,
  type Term,
} from "./entry.ts";
import { fail } from "./errors.ts";
import { applyConfChange } from "./membership.ts";
import {
  isLocalMessage,
  isResponseMessage,
  type Message,
  type MsgStorageAppendResp,
  type MsgStorageApplyResp,
} from "./message.ts";
import type { ProposeResult, StepRefusal } from "./proposal.ts";
import { Raft } from "./raft.ts";
import { hasCommittedInTerm } from "./reads.ts";
import type { Ready, SoftState } from "./ready.ts";
import { advanceCommit, broadcastHeartbeat } from "./replicate.ts";
import type { BasicStatus, Status } from "./status.ts";
import { step } from "./step.ts";
import { tick, ticksUntilDue } from "./tick.ts";

const NO_TERM = 0 as Term;
const NO_INDEX = 0 as Index;

/** The state behind a node, for this package's own tests and for `testing/`. */
export let raftOf: (node: RawNode) => Raft;

export class RawNode {
  readonly #raft: Raft;
  readonly #async: boolean;
  #previousSoft: SoftState;
  #previousHard: HardState;
  // Sync mode: the responses of log and state machine to the last Ready, and the node's own, for `advance`.
  #stepsOnAdvance: Message[] = [];

  static {
    raftOf = (node) => node.#raft;
  }

  /**
   * Starts from the contents of `config.storage`. Throws `RaftConfigError`, or `RaftInvariantError` on an inconsistent
   * storage.
   */
  constructor(config: RaftConfig) {
    this.#raft = new Raft(config);
    this.#async = this.#raft.config.asyncStorageWrites;
    this.#previousSoft = this.#softState();
    this.#previousHard = this.#raft.hardState();
  }

  /**
   * Advances the clock by one tick. Do not call it several times to make up for a pause: queued messages come first.
   */
  tick(): void {
    tick(this.#raft);
  }

  /** The number of ticks up to the first that does more than count, unless a message comes first; at least 1. */
  get ticksUntilDue(): number {
    return ticksUntilDue(this.#raft);
  }

  /** Starts an election now, with a pre-vote if configured. */
  campaign(): void {
    step(this.#raft, { type: "MsgHup", from: this.#raft.id, to: this.#raft.id, term: NO_TERM });
  }

  /**
   * Handles a message from a peer or from the local storage. The caller has verified that `message.from` is the sender.
   * A refused message has no effect, except that "conf-change-refused" leaves an empty entry in the log.
   */
  step(message: Message): StepRefusal | undefined {
    const { type, from } = message;
    if (!isLocalTarget(from)) {
      if (isLocalMessage(type)) return "local-message";
      // Only responses of members count. Requests are accepted from any node: the sender may know a newer
      // configuration.
      if (isResponseMessage(type) && !this.#raft.tracker.progress.has(from)) return "peer-not-found";
    }
    return step(this.#raft, message);
  }

  /** Proposes payloads, at least one, as consecutive entries in one append. They are not copied. */
  propose(data: readonly Uint8Array[]): ProposeResult {
    return this.#propose(data.map((one) => proposal("EntryNormal", one)));
  }

  /** Proposes a membership change. It takes effect when it is applied, see `applyConfChange`. */
  proposeConfChange(change: ConfChangeV2): ProposeResult {
    return this.#propose([proposal("EntryConfChangeV2", encodeConfChangeV2(change))]);
  }

  /** Proposes a change like `proposeConfChange`, as an entry of version 1. */
  proposeConfChangeV1(change: ConfChange): ProposeResult {
    return this.#propose([proposal("EntryConfChange", encodeConfChange(change))]);
  }

  #propose(entries: readonly Entry[]): ProposeResult {
    const raft = this.#raft;
    const refusal = step(raft, { type: "MsgProp", from: raft.id, to: raft.id, term: NO_TERM, entries });
    if (refusal !== undefined && refusal !== "local-message" && refusal !== "peer-not-found") {
      return { ok: false, reason: refusal };
    }
    return { ok: true, lastIndex: raft.state === "StateLeader" ? raft.log.lastIndex() : NO_INDEX };
  }

  /**
   * Puts a committed membership change in force when its entry is applied. Returns the configuration to store with the
   * state machine. A driver that rejects the change passes it with node ids of 0. Throws `ConfChangeError`, without
   * changing anything, if the configuration does not allow it; that cannot happen to changes that this package
   * validated.
   */
  applyConfChange(change: ConfChangeV2): ConfState {
    return applyConfChange(this.#raft, change);
  }

  /**
   * Requests an index at which a read is linearizable. It arrives in a later Ready as a `ReadState` with this
   * `context`, or never: if there is no leader, if the leader changes, or if the network loses the request. Then ask
   * again with another number. Never use a number twice, nor after a restart while responses to the previous run may be
   * in flight.
   */
  readIndex(context: number): void {
    const raft = this.#raft;
    const term = raft.config.confirmByRequest ? raft.term : NO_TERM;
    step(raft, { type: "MsgReadIndex", from: raft.id, to: raft.id, term, context });
  }

  /**
   * Makes this leader commit only entries that all of `nodes` have acknowledged, in addition to a quorum. A node that is
   * no member stops all commits. The list replaces the previous one, and is emptied when the role or the term changes.
   */
  requireForCommit(nodes: readonly NodeId[]): void {
    if (!this.#raft.leads) return;
    this.#raft.requiredForCommit = nodes;
    advanceCommit(this.#raft);
  }

  /** Transfers leadership to `to` within an election timeout, or not at all. Until then proposals are refused. */
  transferLeadership(to: NodeId): void {
    step(this.#raft, { type: "MsgTransferLeader", from: to, to: this.#raft.id, term: NO_TERM });
  }

  /**
   * Makes a follower forget a leader that the caller knows to be dead, so that it can vote for another node at once.
   */
  forgetLeader(): void {
    step(this.#raft, { type: "MsgForgetLeader", from: this.#raft.id, to: this.#raft.id, term: NO_TERM });
  }

  /** Reports that recent messages to `id` may be lost. */
  reportUnreachable(id: NodeId): void {
    step(this.#raft, { type: "MsgUnreachable", from: id, to: this.#raft.id, term: NO_TERM });
  }

  /**
   * Reports the outcome of sending the snapshot of a `MsgSnap` to `id`. Without this report the member gets nothing
   * more until it responds.
   */
  reportSnapshot(id: NodeId, ok: boolean): void {
    step(this.#raft, { type: "MsgSnapStatus", from: id, to: this.#raft.id, term: NO_TERM, reject: !ok });
  }

  /** True if `ready()` has work to return. */
  hasReady(): boolean {
    const raft = this.#raft;
    return (
      raft.messages.length > 0 ||
      raft.messagesAfterAppend.length > 0 ||
      raft.readHeartbeatDue ||
      raft.readStates.length > 0 ||
      raft.log.tail.hasUnsent ||
      raft.applying.hasWork ||
      raft.lead !== this.#previousSoft.lead ||
      raft.state !== this.#previousSoft.state ||
      this.#hardStateChanged()
    );
  }

  /** Everything that is to be done now. The caller must do it: it is not returned again. */
  ready(): Ready {
    const raft = this.#raft;
    if (this.#stepsOnAdvance.length > 0) fail("ready() was called again before advance()");
    // One round of heartbeats for all reads since the last Ready.
    if (raft.readHeartbeatDue) broadcastHeartbeat(raft, false);
    const softChanged = raft.lead !== this.#previousSoft.lead || raft.state !== this.#previousSoft.state;
    const softState = softChanged ? this.#softState() : undefined;
    const hardState = this.#hardStateChanged() ? raft.hardState() : undefined;
    const { entries, snapshot } = raft.log.tail.takeUnsent();
    const committedEntries = raft.applying.take();
    const mustSync =
      entries.length > 0 || raft.term !== this.#previousHard.term || raft.vote !== this.#previousHard.vote;
    const readStates = raft.readStates;
    const messages = raft.messages;
    const afterAppend = raft.messagesAfterAppend;
    const answer = this.#storageAnswer(snapshot);

    if (this.#async) {
      if (entries.length > 0 || hardState !== undefined || snapshot !== undefined || afterAppend.length > 0) {
        if (answer !== undefined) afterAppend.push(answer);
        messages.push(storageAppend(raft.id, entries, hardState, snapshot, afterAppend));
      }
      if (committedEntries.length > 0) {
        const responses = [storageApplyResponse(raft.id, committedEntries)];
        const { id: from } = raft;
        messages.push({
          type: "MsgStorageApply",
          from,
          to: LOCAL_APPLY_THREAD,
          term: NO_TERM,
          entries: committedEntries,
          responses,
        });
      }
    } else {
      for (const message of afterAppend) {
        if (message.to === raft.id) this.#stepsOnAdvance.push(message);
        else messages.push(message);
      }
      if (answer !== undefined) this.#stepsOnAdvance.push(answer);
      if (committedEntries.length > 0) this.#stepsOnAdvance.push(storageApplyResponse(raft.id, committedEntries));
    }

    raft.messages = [];
    raft.messagesAfterAppend = [];
    raft.readStates = [];
    if (softState !== undefined) this.#previousSoft = softState;
    if (hardState !== undefined) this.#previousHard = hardState;
    return { softState, hardState, readStates, entries, snapshot, committedEntries, messages, mustSync };
  }

  /** Sync mode: reports that the last Ready is done. In async mode the responses of the messages do that. */
  advance(): void {
    if (this.#async) fail("advance() must not be called in async mode");
    const steps = this.#stepsOnAdvance;
    this.#stepsOnAdvance = [];
    for (const message of steps) step(this.#raft, message);
  }

  /** Plain fields only; cheap enough for every turn. */
  basicStatus(): BasicStatus {
    const raft = this.#raft;
    return {
      id: raft.id,
      term: raft.term,
      vote: raft.vote,
      lead: raft.lead,
      state: raft.state,
      commit: raft.log.committed,
      applied: raft.applying.applied,
      lastIndex: raft.log.lastIndex(),
      leaderTransferee: raft.leaderTransferee,
      committedInTerm: hasCommittedInTerm(raft),
    };
  }

  /** A copy of the full status, with the members' progress if this node leads. */
  status(): Status {
    const raft = this.#raft;
    const members = raft.leads ? [...raft.tracker.progress] : [];
    const progress = new Map(members.map(([id, member]) => [id, member.status()]));
    return { ...this.basicStatus(), conf: raft.tracker.confState(), progress };
  }

  /** The configuration in force. */
  confState(): ConfState {
    return this.#raft.tracker.confState();
  }

  /** The node to which this leader is transferring leadership, or 0. */
  get leaderTransferee(): NodeId {
    return this.#raft.leaderTransferee;
  }

  /** The term of the entry at `index`. Undefined if it was compacted away or does not exist yet. */
  termAt(index: Index): Term | undefined {
    return this.#raft.log.term(index);
  }

  /** The entries above `index`, durable or not. None of them may be compacted away. */
  entriesAfter(index: Index): readonly Entry[] {
    const { log } = this.#raft;
    return log.read((index + 1) as Index, log.lastIndex(), Number.POSITIVE_INFINITY);
  }

  /** The first index still in the log, durable or not. */
  firstIndex(): Index {
    return this.#raft.log.firstIndex();
  }

  #softState(): SoftState {
    return { lead: this.#raft.lead, state: this.#raft.state };
  }

  #hardStateChanged(): boolean {
    const { term, vote, log } = this.#raft;
    const previous = this.#previousHard;
    return term !== previous.term || vote !== previous.vote || log.committed !== previous.commit;
  }

  // The log's response once all of this Ready is durable. It names the last entry even if that belongs to an earlier
  // Ready: the response to that one may have had an older term, and did not count.
  #storageAnswer(snapshot: Snapshot | undefined): MsgStorageAppendResp | undefined {
    const { id, term, log } = this.#raft;
    const pending = log.tail.lastIndex > log.tail.base;
    if (!pending && snapshot === undefined) return undefined;
    const last = pending ? log.lastId() : { term: NO_TERM, index: NO_INDEX };
    return {
      type: "MsgStorageAppendResp",
      from: LOCAL_APPEND_THREAD,
      to: id,
      term,
      logTerm: last.term,
      index: last.index,
      snapshot,
    };
  }
}

function proposal(type: EntryType, data: Uint8Array): Entry {
  return { term: NO_TERM, index: NO_INDEX, type, data };
}

function storageAppend(
  from: NodeId,
  entries: readonly Entry[],
  hardState: HardState | undefined,
  snapshot: Snapshot | undefined,
  responses: readonly Message[],
): Message {
  const term = hardState?.term ?? NO_TERM;
  return { type: "MsgStorageAppend", from, to: LOCAL_APPEND_THREAD, term, hardState, entries, snapshot, responses };
}

function storageApplyResponse(to: NodeId, entries: readonly Entry[]): MsgStorageApplyResp {
  return { type: "MsgStorageApplyResp", from: LOCAL_APPLY_THREAD, to, term: NO_TERM, entries };
}
