/**
 * Gets checkpoints signed. Runs in one worker of each node. It signs this node's own milestone, and only one that most
 * voters agree on, so that a node with wrong state cannot sign it. The leader's worker acts; while the leader is
 * sealed, the unsealed member with the lowest id does. Two that act at once do no harm: a checkpoint is guarded by the
 * previous one, and the state machine rejects one that is not later. If a node dies half-way, another finishes at its
 * next check.
 */
import { type Cancel, PeriodicDuty } from "@strongroom/runtime";
import { LeadershipLostError, NotCommittedError, runTransaction } from "@strongroom/storage";
import type { ClusterClient } from "../port/cluster-client.ts";
import type { ClusterStatus } from "../port/cluster-status.ts";
import { commandWait, type DutyParts } from "../port/duty-parts.ts";
import type { CommandSigner } from "../state/authenticator.ts";
import { CHECKPOINT_KEY, checkpointMacInput, decodeCheckpoint, encodeCheckpoint } from "../state/checkpoint.ts";
import { MILESTONE_EVERY } from "../state/milestones.ts";
import type { Milestone } from "../state/types.ts";

export interface CheckpointKeeperOptions {
  readonly intervalMs: number;
  /** The replica's distance between milestones, if it is not the default. */
  readonly milestoneEvery?: number;
}

export const DEFAULT_CHECKPOINTS: CheckpointKeeperOptions = { intervalMs: 1_000 };

export interface CheckpointKeeperParts extends DutyParts {
  readonly client: Pick<ClusterClient, "status" | "agreedMilestone">;
  /** Signs checkpoints; used only while the node is unsealed. */
  readonly signer: CommandSigner;
}

/** The interval of the checks while a milestone has no checkpoint. */
const UNSIGNED_MS = 100;

export class CheckpointKeeper extends PeriodicDuty {
  readonly #parts: CheckpointKeeperParts;
  readonly #milestoneEvery: number;
  #signedIndex = 0;
  #unsubscribe: Cancel | undefined;

  constructor(options: CheckpointKeeperOptions, parts: CheckpointKeeperParts) {
    super({ ...options, timers: parts.timers });
    this.#parts = parts;
    this.#milestoneEvery = options.milestoneEvery ?? MILESTONE_EVERY;
  }

  override start(): void {
    super.start();
    this.#unsubscribe ??= this.#parts.store.onInvalidation(({ index }) => {
      if (index >= this.#signedIndex + this.#milestoneEvery) this.lookIn(UNSIGNED_MS);
    });
  }

  override close(): Promise<void> {
    this.#unsubscribe?.();
    return super.close();
  }

  /** Signs the newest milestone if it is due and this node's turn. */
  protected override async pass(): Promise<void> {
    const { client, isOpen } = this.#parts;
    if (!isOpen() || !this.#hasUnsigned()) return;
    this.lookIn(UNSIGNED_MS);
    const milestone = await client.agreedMilestone();
    if (milestone === undefined || milestone.index <= this.#signedIndex) return;
    if (!isElected(await client.status())) return;
    await this.#sign(milestone);
    this.#signedIndex = milestone.index;
  }

  protected override failed(error: Error): void {
    // Another node leads or was faster, or this node is being sealed: not worth a log line.
    const usual = error instanceof LeadershipLostError || error instanceof NotCommittedError;
    if (usual || !this.#parts.isOpen()) return;
    this.#parts.logger.warn("a checkpoint could not be signed; retrying", { error });
  }

  /** True if this node's state has passed a milestone after its newest checkpoint. */
  #hasUnsigned(): boolean {
    using snapshot = this.#parts.store.localSnapshot();
    const isAhead = (): boolean => snapshot.appliedIndex >= this.#signedIndex + this.#milestoneEvery;
    const row = isAhead() ? snapshot.get(CHECKPOINT_KEY) : undefined;
    if (row !== undefined) this.#signedIndex = Math.max(this.#signedIndex, decodeCheckpoint(row.value)?.index ?? 0);
    return isAhead();
  }

  async #sign(milestone: Milestone): Promise<void> {
    const { store, signer } = this.#parts;
    const value = encodeCheckpoint({ ...milestone, ...signer.sign(checkpointMacInput(milestone)) });
    await runTransaction(
      store,
      (tx) => {
        const row = tx.get(CHECKPOINT_KEY);
        const newest = row === undefined ? undefined : decodeCheckpoint(row.value);
        if (newest === undefined || newest.index < milestone.index) tx.put(CHECKPOINT_KEY, 0, value);
      },
      { mode: "write", ...commandWait(store, this.signal) },
    );
  }
}

/** True if it is this node's turn, as far as it knows. If it lacks news, it may act without effect. */
function isElected({ nodeId, leaderId, members }: ClusterStatus): boolean {
  if (leaderId === nodeId) return true;
  if (members.find((member) => member.nodeId === leaderId)?.sealed !== true) return false;
  const open = members.filter((member) => member.online && member.sealed === false).map((member) => member.nodeId);
  return nodeId === Math.min(...open);
}
