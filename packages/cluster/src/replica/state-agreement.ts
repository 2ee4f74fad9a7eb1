/**
 * Acts on the results of `DigestWatch`: a node with wrong state stops, and if no majority decides which node is wrong,
 * the leader refuses writes.
 */
import type { LogFields } from "@strongroom/runtime";
import type { ScrubResult } from "../scrub/scrub-pass.ts";
import type { Milestone } from "../state/types.ts";
import { DigestWatch, milestoneDigest } from "./digest-watch.ts";
import type { Effect } from "./effects.ts";

export interface StateAgreementParts {
  readonly id: number;
  readonly voters: () => readonly number[];
  readonly refuseWrites: () => void;
  readonly handOver: () => void;
  readonly emit: (effect: Effect) => void;
  readonly alarm: (text: string, fields: LogFields) => void;
}

export interface StateReport {
  /** 0 if there is none yet. */
  readonly index: number;
  /** 32 bytes, or empty. */
  readonly digest: Uint8Array;
}

const MILESTONES_WATCHED = 8;

export class StateAgreement {
  readonly #parts: StateAgreementParts;
  readonly #patienceTicks: number;
  readonly #watch = new DigestWatch();
  #newest: StateReport = { index: 0, digest: new Uint8Array(0) };
  /** This node's milestones, oldest first. */
  #milestones: readonly Milestone[] = [];
  /** Difference between the digest of the rows on disk and the digest of the applied rows. */
  #difference: Uint8Array | undefined;
  #quarantinedAt: number | undefined;
  #quarantinedTicks = 0;

  /** `patienceTicks`: how long a leader with wrong state waits for a successor. */
  constructor(options: { readonly patienceTicks: number }, parts: StateAgreementParts) {
    this.#patienceTicks = options.patienceTicks;
    this.#parts = parts;
  }

  /** This node's report to its peers. */
  get newest(): StateReport {
    return this.#newest;
  }

  /** This node's newest milestone that most voters agree on. Only such a milestone may be signed. */
  get agreed(): Milestone | undefined {
    if (this.#difference !== undefined) return undefined;
    const voters = this.#parts.voters();
    return this.#milestones.findLast((own) => this.#watch.isAgreed(own.index, milestoneDigest(own), voters));
  }

  /** True if the rows on the disk differ from the applied ones: this node's data cannot be trusted. */
  get isDoubted(): boolean {
    return this.#difference !== undefined;
  }

  /** The same, while other voters can serve instead. */
  get isUnfit(): boolean {
    return this.isDoubted && !this.#isOnlyVoter();
  }

  #isOnlyVoter(): boolean {
    const voters = this.#parts.voters();
    return voters.length === 1 && voters[0] === this.#parts.id;
  }

  /** This node's own state has passed these milestones. */
  passed(milestones: readonly Milestone[]): void {
    this.#milestones = [...this.#milestones, ...milestones].slice(-MILESTONES_WATCHED);
    for (const milestone of milestones) this.#report(milestone);
  }

  /**
   * The result of reading this node's rows back. While they differ, the node reports no digests: it knows that its
   * state is wrong, and its reports could leave the voters without a majority.
   */
  scrubbed({ index, rows, difference }: ScrubResult): void {
    this.#difference = difference;
    if (difference === undefined) return;
    const text =
      "the rows on this node's disk differ from those that it applied: its disk, memory or software is faulty";
    this.#parts.alarm(text, { index, rows });
    // No other voter can decide which is right.
    if (this.#isOnlyVoter()) this.#parts.refuseWrites();
  }

  #report(milestone: Milestone): void {
    if (this.isDoubted) return;
    this.#newest = { index: milestone.index, digest: milestoneDigest(milestone) };
    this.heard(this.#parts.id, this.#newest);
  }

  /** A node has reported its state. */
  heard(node: number, { index, digest }: StateReport): void {
    if (digest.length === 0 || !this.#watch.report(node, index, digest)) return;
    const judgement = this.#watch.judge(index, this.#parts.voters());
    if (judgement === undefined) return;
    if (judgement.type === "split") {
      this.#parts.refuseWrites();
      this.#parts.alarm("the voters' states differ and no majority agrees: writes are rejected; compare the nodes", {
        index,
      });
    } else if (judgement.nodes.includes(this.#parts.id)) {
      this.#quarantinedAt ??= index;
    } else {
      this.#parts.alarm("a node's state differs from the majority's", { nodes: judgement.nodes.join(" "), index });
    }
  }

  /** A node with wrong state stops; a leader transfers leadership first. */
  tick(leads: boolean): void {
    // The disk explains the difference, so the node waits for a member's state instead.
    if (this.isDoubted) this.#quarantinedAt = undefined;
    if (this.#quarantinedAt === undefined) return;
    this.#quarantinedTicks++;
    if (leads && this.#quarantinedTicks === 1) this.#parts.handOver();
    if (leads && this.#quarantinedTicks <= this.#patienceTicks) return;
    const index = this.#quarantinedAt;
    this.#parts.emit({
      type: "quarantine",
      index,
      reason: `its state at index ${index} differs from that of a majority of the voters`,
    });
  }
}
