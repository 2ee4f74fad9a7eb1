/**
 * Makes early log trimming possible when disks are nearly full. The log is kept above the newest checkpoint, and
 * checkpoints sign milestones, which come at fixed distances. With large values, hundreds of mebibytes can be between
 * two of them, so the leader's worker proposes empty commands up to the next milestone.
 */
import { PeriodicDuty } from "@strongroom/runtime";
import type { ClusterClient } from "../port/cluster-client.ts";
import type { ClusterStatus } from "../port/cluster-status.ts";
import { commandWait, type DutyParts } from "../port/duty-parts.ts";
import { MILESTONE_EVERY } from "../state/milestones.ts";

export interface LogTrimmerOptions {
  readonly intervalMs: number;
  /** Equal to the state machine's. */
  readonly milestoneEvery?: number;
}

export const DEFAULT_LOG_TRIMMING: LogTrimmerOptions = { intervalMs: 1_000 };

export interface LogTrimmerParts extends DutyParts {
  readonly client: Pick<ClusterClient, "status">;
}

export class LogTrimmer extends PeriodicDuty {
  readonly #milestoneEvery: number;
  readonly #parts: LogTrimmerParts;
  /** Done since disks became low: what is written from then on is too little to justify another milestone. */
  #isDone = false;

  constructor(options: LogTrimmerOptions, parts: LogTrimmerParts) {
    super({ ...options, timers: parts.timers });
    this.#milestoneEvery = options.milestoneEvery ?? MILESTONE_EVERY;
    this.#parts = parts;
  }

  protected override async pass(): Promise<void> {
    const { store, client, isOpen } = this.#parts;
    if (!isOpen() || !(this.#isDone || store.isLeaderNode())) return;
    const status = await client.status();
    if (!needsRoom(status)) this.#isDone = false;
    else if (!this.#isDone && status.leaderId === status.nodeId) {
      await this.#reachMilestone(status.appliedIndex);
      this.#isDone = true;
    }
  }

  protected override failed(error: Error): void {
    if (!this.#parts.isOpen()) return;
    this.#parts.logger.warn("the log could not be extended to its next checkpoint; retrying", { error });
  }

  /** One command at a time, since commands of one turn share an entry. */
  async #reachMilestone(from: number): Promise<void> {
    const { store } = this.#parts;
    const milestone = Math.ceil((from + 1) / this.#milestoneEvery) * this.#milestoneEvery;
    for (let index = from; index < milestone; ) {
      const verdict = await store.commit({ guards: [], mutations: [] }, commandWait(store, this.signal));
      if (verdict.outcome !== "applied") return;
      index = verdict.revision.index;
    }
  }
}

function needsRoom({ diskLow, members }: ClusterStatus): boolean {
  return diskLow || members.some((member) => member.diskLow);
}
