/**
 * This node's proposals without a verdict. A proposal is sent to the leader, and again when the leader changes or does
 * not answer; the state machine's proposer table makes sure that it takes effect once, however often it is sent. A
 * proposal ends with its verdict, or as not committed. It is not committed if every sending was answered as dropped, if
 * it was never sent, or if a command of its proposer with a higher floor was applied first: no state machine runs it
 * after that.
 *
 * If a proposal times out while a sending is unanswered, its outcome is unknown. If the leader rejects it permanently
 * while another sending is unanswered, only waiting helps. Both are abandoned: the replica stops sending them, their
 * worker advances its floor past them, and its next applied command settles their outcome.
 */
import { decodeConfChangeV2 } from "@strongroom/raft";
import { assert, NO_BYTES } from "@strongroom/runtime";
import { decodeCommand, isMalformed } from "@strongroom/storage";
import type { NotCommittedReason } from "../port/messages.ts";
import { REGISTRATION_SEQUENCE } from "../state/registration.ts";
import type { ProposalId } from "../transport/message.ts";

type ProposalKind = "commands" | "membership";

export interface NewProposal {
  readonly sequence: number;
  readonly kind: ProposalKind;
  /** An encoded command, or an encoded configuration change around one. */
  readonly payload: Uint8Array;
  readonly expiresAtMs: number;
}

interface Open extends NewProposal {
  /** Empty once abandoned. */
  payload: Uint8Array;
  readonly worker: number;
  readonly incarnation: number;
  /** Sendings that are not known to be dropped; the newest `MAX_PENDING`. */
  pending: number[];
  /** True if a sending was forgotten: an empty `pending` then no longer proves that none was accepted. */
  forgotten: boolean;
  sentAtMs: number;
  queued: boolean;
  toldUnknown: boolean;
  lastReason: NotCommittedReason;
}

/** Proposals of one kind, for one message. */
export interface Sending {
  readonly batch: number;
  readonly kind: ProposalKind;
  readonly ids: readonly ProposalId[];
  readonly payloads: readonly Uint8Array[];
}

export type Ended =
  | { readonly worker: number; readonly sequence: number; readonly outcome: "unknown" | "abandoned" }
  | {
      readonly worker: number;
      readonly sequence: number;
      readonly outcome: "not-committed";
      readonly reason: NotCommittedReason;
    };

interface Proposer {
  readonly worker: number;
  readonly incarnation: number;
  readonly open: Map<number, Open>;
  /** The abandoned proposals among them. */
  readonly abandoned: Set<number>;
}

/** After these, no leader of this term accepts the proposal, so waiting is pointless. */
const FINAL: ReadonlySet<NotCommittedReason> = new Set([
  "clock-skew",
  "unauthentic",
  "conf-change-refused",
  "disk-full",
  "data-damaged",
]);
const MAX_SENDING_BYTES = 512 * 1024;
const MAX_PENDING = 16;
/**
 * Abandoned proposals remembered per proposer while none of its commands is applied. Beyond this the oldest are dropped
 * without a verdict; their clients got `outcome_unknown` long ago.
 */
const MAX_ABANDONED = 4_096;

function isUntaken(open: Open): boolean {
  return open.pending.length === 0 && !open.forgotten;
}

export class ProposalTracker {
  readonly #resendMs: number;
  readonly #proposers = new Map<number, Proposer>();
  #queue: Open[] = [];
  /** Commands applied since the last call of `overtaken`, of proposers with abandoned proposals. */
  #passed: Open[] = [];
  #nextBatch = 1;
  #leader = 0;
  #term = 0;

  /** `resendMs`: how long a sending may stay unanswered before it is repeated. */
  constructor(options: { readonly resendMs: number }) {
    this.#resendMs = options.resendMs;
  }

  addWorker(worker: number, incarnation: number): void {
    assert(!this.#proposers.has(incarnation), "an incarnation is used once");
    this.#proposers.set(incarnation, { worker, incarnation, open: new Map(), abandoned: new Set() });
  }

  removeWorker(worker: number): void {
    for (const proposer of this.#proposers.values())
      if (proposer.worker === worker) this.#proposers.delete(proposer.incarnation);
    this.#queue = this.#queue.filter((open) => open.worker !== worker);
  }

  /** The incarnations of the attached workers, ascending. */
  incarnations(): readonly number[] {
    return [...this.#proposers.keys()].sort((a, b) => a - b);
  }

  add(incarnation: number, proposal: NewProposal): void {
    const proposer = this.#proposers.get(incarnation);
    assert(proposer !== undefined, "proposals come from attached workers");
    assert(!proposer.open.has(proposal.sequence), "a sequence is proposed once");
    const open: Open = {
      ...proposal,
      worker: proposer.worker,
      incarnation,
      pending: [],
      forgotten: false,
      sentAtMs: Number.NEGATIVE_INFINITY,
      queued: false,
      toldUnknown: false,
      lastReason: "no-leader",
    };
    proposer.open.set(proposal.sequence, open);
    this.#enqueue(open);
  }

  /**
   * Sets the leader that gets the proposals; 0 if there is none. A new leader, or a new term of the same one, gets
   * everything that is open.
   */
  setLeader(leader: number, term: number): void {
    if (leader === this.#leader && term === this.#term) return;
    this.#leader = leader;
    this.#term = term;
    if (leader === 0) return;
    for (const { open, abandoned } of this.#proposers.values())
      for (const one of open.values()) if (!abandoned.has(one.sequence)) this.#enqueue(one);
  }

  /** The proposals to send to the leader now; empty without a leader. */
  takeSendings(nowMs: number): readonly Sending[] {
    if (this.#leader === 0 || this.#queue.length === 0) return [];
    const queue = this.#queue;
    this.#queue = [];
    const sendings: Sending[] = [];
    let group: Open[] = [];
    let bytes = 0;
    const close = () => {
      if (group.length > 0) sendings.push(this.#sending(group, nowMs));
      group = [];
      bytes = 0;
    };
    for (const open of queue) {
      open.queued = false;
      if (open.kind === "membership" || group[0]?.kind === "membership" || bytes > MAX_SENDING_BYTES) close();
      group.push(open);
      bytes += open.payload.length;
    }
    close();
    return sendings;
  }

  /** The proposals `ids` of the sending `batch` were not appended and will not be. */
  dropped(batch: number, ids: readonly ProposalId[], reason: NotCommittedReason): readonly Ended[] {
    const ended: Ended[] = [];
    for (const id of ids) {
      const open = this.#proposers.get(id.incarnation)?.open.get(id.sequence);
      if (open === undefined || !open.pending.includes(batch)) continue;
      open.pending = open.pending.filter((other) => other !== batch);
      open.lastReason = reason;
      if (isUntaken(open) && (FINAL.has(reason) || this.#isAbandoned(open))) this.#notCommitted(open, ended);
      else if (FINAL.has(reason) && this.#abandon(open)) ended.push({ ...idOf(open), outcome: "abandoned" });
    }
    return ended;
  }

  /** The proposal has a verdict. Returns the worker to notify, or undefined if none is waiting. */
  applied(incarnation: number, sequence: number): number | undefined {
    const proposer = this.#proposers.get(incarnation);
    const open = proposer?.open.get(sequence);
    if (proposer === undefined || open === undefined) return undefined;
    proposer.open.delete(sequence);
    proposer.abandoned.delete(sequence);
    if (proposer.abandoned.size > 0) this.#passed.push(open);
    return proposer.worker;
  }

  /**
   * Proposals overtaken by commands applied since the last call. Call it after all verdicts of a group were reported.
   */
  overtaken(): readonly Ended[] {
    if (this.#passed.length === 0) return [];
    const passed = this.#passed;
    this.#passed = [];
    const ended: Ended[] = [];
    for (const { incarnation, kind, payload } of passed) {
      const floor = floorOf(kind, payload);
      const proposer = this.#proposers.get(incarnation);
      for (const sequence of proposer?.abandoned ?? []) {
        const open = proposer?.open.get(sequence);
        if (sequence < floor && open !== undefined) this.#notCommitted(open, ended);
      }
    }
    return ended;
  }

  /**
   * After the state was replaced: an abandoned proposal below its proposer's floor may have run in the skipped entries,
   * and its verdict may be forgotten. Its outcome stays unknown.
   */
  skipped(floorOf: (incarnation: number) => number): readonly Ended[] {
    const ended: Ended[] = [];
    for (const { incarnation, open, abandoned } of this.#proposers.values()) {
      for (const sequence of abandoned) {
        const one = open.get(sequence);
        if (one === undefined || sequence >= floorOf(incarnation)) continue;
        this.#forget(one);
        ended.push({ ...idOf(one), outcome: "unknown" });
      }
    }
    return ended;
  }

  /** Once a tick: ends proposals that timed out, all of them if there is no leader, and repeats unanswered sendings. */
  tick(nowMs: number, hasLeader = true): readonly Ended[] {
    const ended: Ended[] = [];
    for (const proposer of this.#proposers.values())
      for (const open of proposer.open.values()) this.#tickOne(open, { nowMs, hasLeader }, ended);
    return ended;
  }

  /** All proposals that wait for a verdict, for lookup after the state was replaced. */
  open(): readonly ProposalId[] {
    return [...this.#proposers.values()].flatMap(({ incarnation, open }) =>
      [...open.keys()].map((sequence) => ({ incarnation, sequence })),
    );
  }

  #tickOne(open: Open, now: { readonly nowMs: number; readonly hasLeader: boolean }, ended: Ended[]): void {
    const { nowMs, hasLeader } = now;
    // No client waits for a registration, only writes do, and these fail without it.
    const isOver = nowMs >= open.expiresAtMs || (!hasLeader && open.sequence !== REGISTRATION_SEQUENCE);
    if (isOver && !open.toldUnknown) {
      if (isUntaken(open)) {
        this.#notCommitted(open, ended);
        return;
      }
      open.toldUnknown = true;
      this.#abandon(open);
      ended.push({ ...idOf(open), outcome: "unknown" });
    }
    if (this.#isAbandoned(open)) return;
    // Dropped proposals are sent again at each tick, unanswered ones after a while.
    if (open.pending.length === 0 || nowMs - open.sentAtMs >= this.#resendMs) this.#enqueue(open);
  }

  #isAbandoned({ incarnation, sequence }: Open): boolean {
    return this.#proposers.get(incarnation)?.abandoned.has(sequence) === true;
  }

  /** False if it was abandoned before. A registration cannot be overtaken, so it is sent until it is applied. */
  #abandon(open: Open): boolean {
    const proposer = this.#proposers.get(open.incarnation);
    if (open.sequence === REGISTRATION_SEQUENCE || proposer?.abandoned.has(open.sequence) !== false) return false;
    proposer.abandoned.add(open.sequence);
    const [oldest = 0] = proposer.abandoned;
    const first = proposer.open.get(oldest);
    if (proposer.abandoned.size > MAX_ABANDONED && first?.toldUnknown === true) this.#forget(first);
    this.#unqueue(open);
    open.payload = NO_BYTES;
    return true;
  }

  #notCommitted(open: Open, ended: Ended[]): void {
    this.#forget(open);
    // A client that got `outcome_unknown` gets no second answer.
    ended.push({ ...idOf(open), outcome: "not-committed", reason: open.lastReason });
  }

  #forget(open: Open): void {
    const proposer = this.#proposers.get(open.incarnation);
    proposer?.open.delete(open.sequence);
    proposer?.abandoned.delete(open.sequence);
    this.#unqueue(open);
  }

  #unqueue(open: Open): void {
    if (open.queued) this.#queue = this.#queue.filter((other) => other !== open);
    open.queued = false;
  }

  #enqueue(open: Open): void {
    if (open.queued) return;
    open.queued = true;
    this.#queue.push(open);
  }

  #sending(group: readonly Open[], nowMs: number): Sending {
    const batch = this.#nextBatch++;
    for (const open of group) {
      open.pending.push(batch);
      if (open.pending.length > MAX_PENDING) {
        open.pending.shift();
        open.forgotten = true;
      }
      open.sentAtMs = nowMs;
    }
    return {
      batch,
      kind: group[0]?.kind ?? "commands",
      ids: group.map(({ incarnation, sequence }) => ({ incarnation, sequence })),
      payloads: group.map(({ payload }) => payload),
    };
  }
}

function idOf({ worker, sequence }: Open): { readonly worker: number; readonly sequence: number } {
  return { worker, sequence };
}

/** The floor that the state machine set for the proposer; 0 if this command set none. */
function floorOf(kind: ProposalKind, payload: Uint8Array): number {
  if (payload.length === 0) return 0;
  const command = decodeCommand(kind === "commands" ? payload : decodeConfChangeV2(payload).context);
  return isMalformed(command) || command.keyId === 0 ? 0 : command.floor;
}
