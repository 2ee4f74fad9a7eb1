/**
 * Handles proposals: from this node's workers to the leader, from any node into the leader's log, and the answers back.
 * Raft's own forwarding is disabled. The leader's replica verifies the signature of each command, packs the commands of
 * a turn into entries, and stamps them with the log time.
 */
import {
  decodeConfChangeV2,
  encodeConfChangeV2,
  type NodeId,
  type ProposeResult,
  type RawNode,
} from "@strongroom/raft";
import { assert, NO_BYTES } from "@strongroom/runtime";
import { encodeEntryBody, LIMITS } from "@strongroom/storage";
import type { WorkerToReplica } from "../port/messages.ts";
import type { Instant, LogClock } from "../state/log-clock.ts";
import { readConfChange } from "../state/membership-change.ts";
import type { AppliedVerdict } from "../state/types.ts";
import type { DropReason, PeerMessage, ProposalId } from "../transport/message.ts";
import type { AppliedState } from "./applied-state.ts";
import { GrowthGate } from "./growth.ts";
import { type Intake, LeaderIntake, packCommands } from "./leader-intake.ts";
import { type Ended, ProposalTracker, type Sending } from "./proposal-tracker.ts";
import { VerdictMessages } from "./verdict-messages.ts";
import { isUnsigned, judgeCommand, type VerificationRules } from "./verification.ts";
import type { WorkerRegistry } from "./worker-registry.ts";

export interface ProposalsParts {
  readonly id: NodeId;
  readonly raft: RawNode;
  readonly clock: LogClock;
  readonly rules: VerificationRules;
  readonly workers: WorkerRegistry;
  readonly post: (to: NodeId, message: PeerMessage) => void;
  /** Disks are nearly full: only commands that do not grow the store are accepted. */
  readonly refusesGrowth: () => boolean;
}

type PeerProposal = Extract<PeerMessage, { type: "propose" | "propose-membership" }>;
type WorkerProposal = Extract<WorkerToReplica, { type: "propose" | "propose-membership" }>;

const PACK_LIMITS = { maxBytes: 256 * 1024, maxCommands: LIMITS.commandsPerEntry };

const DROP_REASONS: Readonly<Record<Extract<ProposeResult, { ok: false }>["reason"], DropReason>> = {
  "no-leader": "not-leader",
  "not-leader": "not-leader",
  transferring: "transferring",
  "too-much-uncommitted": "busy",
  "conf-change-refused": "conf-change-refused",
};

export class Proposals {
  readonly tracker: ProposalTracker;
  readonly #parts: ProposalsParts;
  readonly #intake = new LeaderIntake();
  readonly #growth = new GrowthGate();
  #refusing = false;

  constructor(options: { readonly resendMs: number }, parts: ProposalsParts) {
    this.tracker = new ProposalTracker(options);
    this.#parts = parts;
  }

  /** When `append` has work even without further input; undefined if no such time lies ahead. */
  deadlineMs(nowMs: number): number | undefined {
    const { deadlineMs } = this.#intake;
    return deadlineMs !== undefined && deadlineMs > nowMs ? deadlineMs : undefined;
  }

  /** Stops accepting proposals into the log until the process restarts. */
  refuseAll(): void {
    this.#refusing = true;
  }

  fromWorker(incarnation: number, message: WorkerProposal, nowMs: number): void {
    if (message.type === "propose-membership") {
      const { sequence, timeoutMs, change } = message;
      const payload = encodeConfChangeV2(change);
      this.tracker.add(incarnation, { sequence, kind: "membership", payload, expiresAtMs: nowMs + timeoutMs });
      return;
    }
    let offset = 0;
    for (const [i, sequence] of message.sequences.entries()) {
      const size = message.sizes[i] ?? 0;
      const payload = message.packed.subarray(offset, offset + size);
      offset += size;
      const expiresAtMs = nowMs + (message.timeoutsMs[i] ?? 0);
      this.tracker.add(incarnation, { sequence, kind: "commands", payload, expiresAtMs });
    }
  }

  fromPeer(from: NodeId, senderWallMs: number, message: PeerProposal, now: Instant): void {
    const payloads = message.type === "propose" ? message.commands : [message.change];
    const kind = message.type === "propose" ? "commands" : "membership";
    const taken: { readonly id: ProposalId; readonly payload: Uint8Array }[] = [];
    const forged: ProposalId[] = [];
    const early: ProposalId[] = [];
    for (const payload of payloads) {
      const command = kind === "commands" ? payload : readConfChange(payload)?.context;
      const judged = command === undefined ? undefined : judgeCommand(command, this.#parts.rules);
      // Malformed bytes and another node's command get no answer.
      if (judged?.command?.proposer.node !== from) continue;
      const { proposer, sequence } = judged.command;
      const id = { incarnation: proposer.incarnation, sequence };
      // A sealed leader accepts commands that it cannot verify; the unsealed followers verify them.
      if (judged.authenticity === "ok" || judged.authenticity === "sealed") taken.push({ id, payload });
      else if (judged.authenticity === "unknown-key") early.push(id);
      else forged.push(id);
    }
    const { batch } = message;
    this.#drop(from, batch, "unauthentic", forged);
    // Signed with a key that this node is about to get.
    this.#drop(from, batch, "busy", early);
    const ids = taken.map(({ id }) => id);
    if (this.#parts.clock.isWrong(senderWallMs, now)) this.#drop(from, batch, "clock-skew", ids);
    else this.#offer({ origin: from, batch, kind, ids, payloads: taken.map(({ payload }) => payload) });
  }

  dropped(message: Extract<PeerMessage, { type: "proposal-dropped" }>): void {
    this.#notify(this.tracker.dropped(message.batch, message.proposals, message.reason));
  }

  /** `hasLeader`: false once there has been no leader for so long that waiting is pointless. */
  tick(nowMs: number, hasLeader = true): void {
    this.#notify(this.tracker.tick(nowMs, hasLeader));
  }

  /** Sends what is due to `leader`, which may be this node; with 0, sends nothing. */
  send(leader: NodeId, term: number, nowMs: number): void {
    this.tracker.setLeader(leader, term);
    for (const sending of this.tracker.takeSendings(nowMs)) {
      if (leader === this.#parts.id) this.#offerOwn({ origin: leader, ...sending });
      else this.#parts.post(leader, proposeMessage(sending));
    }
  }

  /** Packs the waiting proposals into the log, or answers that they were dropped if this node does not lead. */
  append(state: AppliedState, now: Instant): void {
    if (this.#intake.isEmpty) return;
    const status = this.#parts.raft.basicStatus();
    if (status.state !== "StateLeader") {
      for (const intake of this.#intake.take(now.monotonicMs))
        this.#drop(intake.origin, intake.batch, "not-leader", intake.ids);
      return;
    }
    if (this.#refusing) {
      for (const { origin, batch, ids } of this.#intake.take(now.monotonicMs)) {
        if (origin === this.#parts.id) this.#notify(this.tracker.dropped(batch, ids, "data-damaged"));
        else this.#drop(origin, batch, "busy", ids);
      }
      return;
    }
    // Waits until an entry of this term is applied: only then is the newest timestamp in the log known.
    if (state.appliedTerm !== status.term || !this.#parts.clock.isKnown(now)) return;
    if (this.#intake.awaitsMore(now.monotonicMs)) return;
    const taken = this.#intake.take(now.monotonicMs);
    const refusesGrowth = this.#parts.refusesGrowth();
    if (!refusesGrowth) this.#growth.reset();
    const intakes = refusesGrowth ? this.#withoutGrowth(taken, state) : taken;
    const logTimeMs = this.#parts.clock.nowMs(now);
    this.#appendCommands(
      intakes.filter(({ kind }) => kind === "commands"),
      logTimeMs,
    );
    for (const intake of intakes) if (intake.kind === "membership") this.#appendMembership(intake, logTimeMs);
  }

  /** Notifies this node's workers of the outcome of their proposals. */
  applied(verdicts: readonly Pick<AppliedVerdict, "proposer" | "sequence" | "verdict">[]): void {
    const byWorker = new Map<number, VerdictMessages>();
    for (const { proposer, sequence, verdict } of verdicts) {
      if (proposer.node !== this.#parts.id) continue;
      const worker = this.tracker.applied(proposer.incarnation, sequence);
      if (worker === undefined) continue;
      byWorker.getOrInsertComputed(worker, () => new VerdictMessages()).add(sequence, verdict);
    }
    for (const [worker, outcomes] of byWorker)
      for (const message of outcomes.messages()) this.#parts.workers.post(worker, message);
    this.#notify(this.tracker.overtaken());
  }

  /** A snapshot skipped entries: its proposer table has the verdicts of their commands that are still awaited. */
  lookUp(state: Pick<AppliedState, "verdict" | "floor">): void {
    const node = this.#parts.id;
    this.#notify(this.tracker.skipped((incarnation) => state.floor({ node, incarnation })));
    this.applied(
      this.tracker.open().flatMap(({ incarnation, sequence }) => {
        const proposer = { node, incarnation };
        const verdict = state.verdict(proposer, sequence);
        return verdict === undefined ? [] : [{ proposer, sequence, verdict }];
      }),
    );
  }

  /** Membership changes are accepted: a node with a full disk is replaced by them. */
  #withoutGrowth(intakes: readonly Intake[], state: AppliedState): readonly Intake[] {
    return intakes.flatMap((intake) => {
      if (intake.kind === "membership") return [intake];
      const taken = intake.payloads.map((payload) => this.#growth.takes(payload, (key) => state.get(key)));
      const refused = intake.ids.filter((_, i) => taken[i] !== true);
      this.#drop(intake.origin, intake.batch, "disk-full", refused);
      const ids = intake.ids.filter((_, i) => taken[i] === true);
      return ids.length === 0
        ? []
        : [{ ...intake, ids, payloads: intake.payloads.filter((_, i) => taken[i] === true) }];
    });
  }

  #appendCommands(intakes: readonly Intake[], logTimeMs: number): void {
    const payloads = intakes.flatMap((intake) => intake.payloads);
    if (payloads.length === 0) return;
    const bodies = packCommands(payloads, PACK_LIMITS).map((commands) =>
      encodeEntryBody({ kind: "commands", version: 1, logTimeMs, commands }),
    );
    this.#refuse(intakes, this.#parts.raft.propose(bodies));
  }

  #appendMembership(intake: Intake, logTimeMs: number): void {
    const [payload] = intake.payloads;
    assert(payload !== undefined, "a membership proposal has one change");
    const change = decodeConfChangeV2(payload);
    const context = encodeEntryBody({ kind: "membership", version: 1, logTimeMs, commands: [change.context] });
    this.#refuse([intake], this.#parts.raft.proposeConfChange({ ...change, context }));
  }

  #refuse(intakes: readonly Intake[], result: ProposeResult): void {
    if (result.ok) return;
    for (const intake of intakes) this.#drop(intake.origin, intake.batch, DROP_REASONS[result.reason], intake.ids);
  }

  /**
   * The signatures of its own workers need no check. Unsigned commands must not enter the log, though: the other nodes
   * would treat them as an attack.
   */
  #offerOwn(intake: Intake): void {
    const unsigned = (payload: Uint8Array) => {
      const command = intake.kind === "commands" ? payload : readConfChange(payload)?.context;
      return (
        command === undefined || (isUnsigned(command) && judgeCommand(command, this.#parts.rules).authenticity !== "ok")
      );
    };
    const bad = intake.ids.filter((_, i) => unsigned(intake.payloads[i] ?? NO_BYTES));
    if (bad.length === 0) {
      this.#offer(intake);
      return;
    }
    this.#drop(intake.origin, intake.batch, "unauthentic", bad);
    const payloads = intake.payloads.filter((payload) => !unsigned(payload));
    this.#offer({ ...intake, ids: intake.ids.filter((one) => !bad.includes(one)), payloads });
  }

  #offer(intake: Intake): void {
    if (intake.ids.length === 0 || this.#intake.offer(intake)) return;
    this.#drop(intake.origin, intake.batch, "busy", intake.ids);
  }

  #drop(origin: number, batch: number, reason: DropReason, ids: readonly ProposalId[]): void {
    if (ids.length === 0) return;
    if (origin === this.#parts.id) this.#notify(this.tracker.dropped(batch, ids, reason));
    else this.#parts.post(origin as NodeId, { type: "proposal-dropped", batch, reason, proposals: ids });
  }

  #notify(ended: readonly Ended[]): void {
    for (const one of ended) {
      const sequences = [one.sequence];
      if (one.outcome !== "not-committed") this.#parts.workers.post(one.worker, { type: one.outcome, sequences });
      else this.#parts.workers.post(one.worker, { type: "not-committed", sequences, reason: one.reason });
    }
  }
}

function proposeMessage({ batch, kind, payloads }: Sending): PeerMessage {
  if (kind === "commands") return { type: "propose", batch, commands: payloads };
  const [change] = payloads;
  assert(change !== undefined, "a membership sending has one change");
  return { type: "propose-membership", batch, change };
}
