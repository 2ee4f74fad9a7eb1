/** The linearizable reads of a replica: read indexes for its workers, and read leases while the cluster has them on. */
import { NO_NODE, type NodeId, type ReadState } from "@strongroom/raft";
import { equalBytes, type Random } from "@strongroom/runtime";
import { READ_LEASES_KEY } from "@strongroom/storage";
import type { ReadLeaseStatus } from "../port/cluster-status.ts";
import type { Instant } from "../state/log-clock.ts";
import type { ApplyResult } from "../state/types.ts";
import type { LeaseRequestMessage } from "../transport/message.ts";
import type { AppliedState } from "./applied-state.ts";
import type { Leadership } from "./leadership.ts";
import { LeaseGrantor } from "./lease-grantor.ts";
import { LeaseHolder } from "./lease-holder.ts";
import type { ProposalsParts } from "./proposals.ts";
import { type ReadRequest, ReadService } from "./read-service.ts";

export interface ReadsParts extends Pick<ProposalsParts, "id" | "raft" | "workers" | "post"> {
  readonly leadership: Leadership;
  readonly random: Random;
  readonly state: () => AppliedState;
}

export class Reads {
  readonly rounds: ReadService;
  readonly holder: LeaseHolder = new LeaseHolder();
  readonly #grantor: LeaseGrantor;
  readonly #parts: ReadsParts;
  #hasLeases = false;

  constructor(options: { readonly readRetryMs: number }, parts: ReadsParts) {
    this.#parts = parts;
    // Read contexts are unique across a node's restarts: 20 random bits above a 32-bit counter.
    const firstContext = (1 + parts.random.below(2 ** 20 - 1)) * 2 ** 32;
    this.rounds = new ReadService({ firstContext, retryMs: options.readRetryMs });
    this.#grantor = new LeaseGrantor(parts.raft);
    this.stateReplaced();
  }

  /** When a lease or a round needs a turn, on the monotonic clock; infinity if none does. */
  get deadlineMs(): number {
    const holderMs = this.#hasLeases ? this.holder.deadlineMs : Number.POSITIVE_INFINITY;
    return Math.min(holderMs, this.#grantor.deadlineMs, this.rounds.deadlineMs);
  }

  status(): ReadLeaseStatus {
    const { holder } = this;
    const holders = [...(holder.isHeld ? [this.#parts.id] : []), ...this.#grantor.holders].sort((a, b) => a - b);
    const { reads, delayedReads } = holder.shared;
    return { enabled: this.#hasLeases, holders, reads, delayedReads, waitedOut: this.#grantor.waitedOut };
  }

  fromWorker(request: ReadRequest, nowMs: number): void {
    this.rounds.request(request);
    if (this.#hasLeases) this.holder.used(nowMs);
  }

  fromPeer(from: NodeId, request: LeaseRequestMessage, nowMs: number): void {
    if (this.#hasLeases) this.#grantor.request(from, request, nowMs);
  }

  /** Call it in the turn in which the leader, the term or this node's role has changed. */
  roleChanged(nowMs: number): void {
    this.rounds.retryAll();
    const { appliedIndex, confState } = this.#parts.state();
    this.#grantor.roleChanged({ isEnabled: this.#hasLeases, appliedIndex, confState }, nowMs);
  }

  /** Call it before the table gets the batch: no worker may see its state under an older lease. */
  applied({ membership, changedKeys }: ApplyResult): void {
    if (membership.length > 0) this.holder.drop();
    for (const key of changedKeys)
      if (key[0] === READ_LEASES_KEY[0] && equalBytes(key, READ_LEASES_KEY)) this.stateReplaced();
  }

  /** Reads the setting again. A lease from before it may be unknown to the leader. */
  stateReplaced(): void {
    this.holder.drop();
    this.#hasLeases = this.#parts.state().get(READ_LEASES_KEY) !== undefined;
  }

  /** Sends the requests that are due, and lets commits pass the leases that have ended. */
  advance(now: Instant): void {
    const { raft, leadership } = this.#parts;
    this.#grantor.expire(now.monotonicMs);
    if (this.#hasLeases && this.holder.takeRenewal(now.monotonicMs)) this.#askForLease(now);
    if (leadership.seen.lead === NO_NODE) return;
    const context = this.rounds.next(now.monotonicMs);
    if (context !== undefined) raft.readIndex(context);
  }

  /** A grant of a lease is a read index too, and confirms the rounds before it. Only its own answer grants a lease. */
  answer({ context, index }: ReadState, nowMs: number): void {
    const { leadership, workers } = this.#parts;
    const requests = this.rounds.resolve(context, nowMs);
    if (requests.length > 0) leadership.answered();
    if (this.#hasLeases) this.holder.confirmed(context);
    for (const { worker, id } of requests) workers.post(worker, { type: "read-index", id, index });
  }

  /** Call it at the end of each turn, before its messages are sent. */
  publish(nowMs: number): void {
    if (this.#hasLeases) this.holder.publish(this.#parts.raft.basicStatus(), nowMs);
  }

  #askForLease(now: Instant): void {
    const { id, raft, state, post } = this.#parts;
    const { lead, term } = raft.basicStatus();
    if (lead === NO_NODE || !state().confState.voters.includes(id)) return;
    const context = this.rounds.newContext();
    this.holder.asked(context, now);
    if (lead === id) raft.readIndex(context);
    else post(lead, { type: "lease-request", leaderTerm: term, context });
  }
}
