/**
 * The state of one node, with its changes of role and its outgoing messages. `step.ts` passes each message to the file
 * of its subject: elections, the follower's log, replication, proposals, reads or transfer. Other packages use `RawNode`.
 */

import { type Configuration, configurationOf } from "./confchange/configuration.ts";
import { type CompleteRaftConfig, completeConfig, type RaftConfig, type RaftLogger } from "./config.ts";
import {
  type Entry,
  type HardState,
  type Index,
  isLocalTarget,
  NO_NODE,
  type NodeId,
  payloadBytes,
  type Term,
} from "./entry.ts";
import { fail } from "./errors.ts";
import { ApplyQueue } from "./log/apply-queue.ts";
import { RaftLog } from "./log/raft-log.ts";
import type { Message, MsgAppResp, MsgReadIndex } from "./message.ts";
import { ReadOnly } from "./read-only.ts";
import type { ReadState, StateType } from "./ready.ts";
import * as trace from "./trace.ts";
import { Tracker } from "./tracker/tracker.ts";

const NO_TERM = 0 as Term;
const NO_INDEX = 0 as Index;

/** An entry without a command. `append` gives it its place. */
export const EMPTY_ENTRY: Entry = { term: NO_TERM, index: NO_INDEX, type: "EntryNormal", data: new Uint8Array(0) };

export class Raft {
  readonly id: NodeId;
  readonly config: CompleteRaftConfig;
  readonly logger: RaftLogger;
  readonly log: RaftLog;
  readonly applying: ApplyQueue;
  readonly tracker: Tracker;
  /**
   * While a received snapshot waits to be installed, `tracker` already has its configuration, but the state machine may
   * still be applying older entries. Their membership changes go here.
   */
  overtaken: Configuration | undefined;
  readonly readOnly: ReadOnly;

  term: Term = NO_TERM;
  vote: NodeId = NO_NODE;
  lead: NodeId = NO_NODE;
  state: StateType = "StateFollower";
  leaderTransferee: NodeId = NO_NODE;
  /** The responses to the running campaign. */
  readonly votes: Map<NodeId, boolean> = new Map();

  /** These may be sent at once. */
  messages: Message[] = [];
  /** These may be sent, or stepped if addressed to this node, once everything appended so far is durable. */
  messagesAfterAppend: Message[] = [];
  readStates: ReadState[] = [];

  /** The last index that may hold a membership change. A leader accepts no other until it has applied this index. */
  pendingConfIndex: Index = NO_INDEX;
  /** Payload that this leader proposed and that is not applied yet. */
  uncommittedBytes = 0;
  /** Reads that wait for this leader to commit an entry of its own term. */
  postponedReads: MsgReadIndex[] = [];
  /** A read arrived since the last heartbeats: the next `Ready` carries new ones, once for all reads of a batch. */
  readHeartbeatDue = false;
  /** Nodes that must have an entry, in addition to a quorum, before this leader commits it. */
  requiredForCommit: readonly NodeId[] = [];

  electionElapsed = 0;
  heartbeatElapsed = 0;
  randomizedElectionTicks = 0;

  constructor(options: RaftConfig) {
    const config = completeConfig(options);
    this.id = config.id;
    this.config = config;
    this.logger = config.logger;
    this.log = new RaftLog(config.storage, config.logger);
    const applyRules = { maxBytes: config.maxCommittedSizePerReady, onlyDurable: config.asyncStorageWrites };
    this.applying = new ApplyQueue(this.log, applyRules);
    this.tracker = new Tracker({ messages: config.maxInflightMessages, bytes: config.maxInflightBytes });
    this.readOnly = new ReadOnly(config.id);

    const { hardState, confState } = config.storage.initialState();
    this.configure(configurationOf(confState));
    this.#resume(hardState, config.applied);
    this.becomeFollower(this.term, NO_NODE);
    trace.started(this, this.tracker.voterIds);
  }

  get leads(): boolean {
    return this.state === "StateLeader";
  }

  /** A node may become leader if it is a voter, and no snapshot waits to be installed. */
  get promotable(): boolean {
    return this.tracker.isVoter(this.id) && this.log.tail.snapshot === undefined;
  }

  hardState(): HardState {
    return { term: this.term, vote: this.vote, commit: this.log.committed };
  }

  /** Puts a configuration in force. */
  configure(config: Configuration): void {
    this.tracker.setConfig(config, this.tracker.progressFor(config, this.log.lastIndex()));
    trace.configured(this, config);
  }

  /**
   * Queues a message. Acknowledgements and votes wait for the disk: what they report must be durable before any node
   * learns of it, the sender included (Raft thesis §3.8; the leader's own acknowledgement is one of them, §10.2.1).
   */
  send(message: Message): void {
    const { type, to } = message;
    if (type === "MsgAppResp" || type === "MsgVoteResp" || type === "MsgPreVoteResp") {
      this.messagesAfterAppend.push(message);
      return;
    }
    if (to === this.id || isLocalTarget(to)) fail(`a ${type} must not be sent to oneself`);
    this.messages.push(message);
  }

  becomeFollower(term: Term, lead: NodeId): void {
    if (term < this.term) fail(`the term cannot go back from ${this.term} to ${term}`);
    if (term > this.term) this.vote = NO_NODE;
    this.term = term;
    this.#enter("StateFollower", lead);
  }

  /** Nothing durable changes until a quorum has said that an election could be won (Raft thesis §9.6). */
  becomePreCandidate(): void {
    this.votes.clear();
    this.lead = NO_NODE;
    this.state = "StatePreCandidate";
    trace.roleEntered(this);
  }

  becomeCandidate(): void {
    this.term++;
    this.vote = this.id;
    this.#enter("StateCandidate", NO_NODE);
  }

  becomeLeader(): void {
    if (this.state !== "StateCandidate") fail("only a candidate can become leader");
    this.#enter("StateLeader", this.id);
    const own = this.tracker.progress.get(this.id) ?? fail("a leader must be a member");
    own.replicate();
    own.recentActive = true;
    this.pendingConfIndex = this.log.lastIndex();
    // A leader learns what is committed by committing an entry of its own term (Raft thesis §3.6.2, §6.4).
    this.append([EMPTY_ENTRY]);
  }

  /** Appends proposals to a leader's log, in its term. */
  append(proposals: readonly Entry[]): void {
    const last = this.log.lastIndex();
    const term = this.term;
    const entries = proposals.map(({ type, data }, i) => ({ term, index: (last + 1 + i) as Index, type, data }));
    this.log.append(entries);
    this.uncommittedBytes += payloadBytes(entries);
    // The leader's own acknowledgement. Like any other, it counts once the disk has the entries.
    this.send(this.accepted(this.id, (last + entries.length) as Index));
  }

  /** Builds the message that tells `to` that this log agrees with its log up to `index`. */
  accepted(to: NodeId, index: Index): MsgAppResp {
    const { id: from, term } = this;
    return { type: "MsgAppResp", from, to, term, logTerm: NO_TERM, index, reject: false, rejectHint: NO_INDEX };
  }

  // The stored commit index may be behind what was applied or compacted, because it is not synced at once. What was
  // applied was committed. It cannot be beyond the log.
  #resume({ term, vote, commit }: HardState, applied: Index): void {
    const known = Math.max(commit, applied) as Index;
    if (known > this.log.lastIndex()) {
      fail(
        `committed (${commit}) or applied (${applied}) entries are missing, the log ends at ${this.log.lastIndex()}: it was truncated or lost`,
      );
    }
    this.log.commitTo(known);
    this.applying.done(applied, 0);
    this.term = term;
    this.vote = vote;
  }

  /** A role inherits only the durable state (Raft thesis, figure 3.1): timers, votes and a leader's records start anew. */
  #enter(state: StateType, lead: NodeId): void {
    const { electionTicks, random } = this.config;
    this.state = state;
    this.lead = lead;
    this.votes.clear();
    this.electionElapsed = 0;
    this.heartbeatElapsed = 0;
    this.randomizedElectionTicks = electionTicks + random.below(electionTicks);
    this.tracker.restart(this.id, this.log.lastIndex());
    this.leaderTransferee = NO_NODE;
    this.pendingConfIndex = NO_INDEX;
    this.uncommittedBytes = 0;
    this.readOnly.reset();
    this.postponedReads = [];
    this.readHeartbeatDue = false;
    this.requiredForCommit = [];
    trace.roleEntered(this);
  }
}
