/**
 * Has the node keep the entries that the archive still needs. Any follower may be the next leader, so it asks the leader what
 * that keeps, and drops nothing without an answer. The node's limit of memory applies in any case.
 */
import type { Clock } from "@strongroom/runtime";
import type { BackupHost } from "../node/backup-host.ts";
import type { ClusterView } from "../node/cluster-view.ts";
import type { ProcessView } from "../node/process-view.ts";

/** The leader keeps the entries of one to two such periods, for an archive that is about to start. */
const PERIOD_MS = 6_000;
const ASK_EVERY_MS = 2_000;
/** The index above all entries. */
const KEEP_NONE = Number.POSITIVE_INFINITY;

export interface KeptEntriesParts {
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly backups: Pick<BackupHost, "log">;
  readonly cluster: Pick<ClusterView, "status">;
  readonly process: Pick<ProcessView, "survey">;
}

export class KeptEntries {
  readonly #parts: KeptEntriesParts;
  #leads = false;
  #neededAfter = 0;
  /** The applied index at the start of the last period, and of this one. */
  #period = { lastIndex: 0, index: 0, endMs: Number.NEGATIVE_INFINITY };
  #ask: ((nodeId: number) => Promise<number | null | undefined>) | undefined;
  #askAtMs = Number.NEGATIVE_INFINITY;
  /** The last request to the node. The next tick repeats one that has failed. */
  #kept: { readonly kind: "asked"; readonly afterIndex: number } | { readonly kind: "failed" } = {
    kind: "asked",
    afterIndex: KEEP_NONE,
  };

  constructor(parts: KeptEntriesParts) {
    this.#parts = parts;
  }

  /** `shippedIndexes` are the ends of the leader's archives. */
  lead(appliedIndex: number, shippedIndexes: readonly number[]): void {
    const nowMs = this.#parts.clock.monotonicMs();
    if (nowMs >= this.#period.endMs) {
      this.#period = { lastIndex: this.#period.index, index: appliedIndex, endMs: nowMs + PERIOD_MS };
    }
    this.#serve();
    this.#leads = true;
    this.#neededAfter = Math.min(this.#period.lastIndex, ...shippedIndexes);
    this.#keep(this.#neededAfter);
  }

  follow(appliedIndex: number): void {
    this.#serve();
    this.#leads = false;
    this.#keep(this.#neededAfter);
    const nowMs = this.#parts.clock.monotonicMs();
    if (appliedIndex <= this.#neededAfter || nowMs < this.#askAtMs) return;
    this.#askAtMs = nowMs + ASK_EVERY_MS;
    this.#askLeader().catch(() => {});
  }

  /** No schedule archives the log, or the node is sealed. */
  release(): void {
    this.#leads = false;
    this.#keep(KEEP_NONE);
  }

  /** Each worker has such an object, and only the one that runs the background work may answer. */
  #serve(): void {
    this.#ask ??= this.#parts.process.survey?.("kept-entries", async () => (this.#leads ? this.#neededAfter : null));
  }

  async #askLeader(): Promise<void> {
    const { leaderId } = await this.#parts.cluster.status();
    const answer = leaderId === 0 ? undefined : await this.#ask?.(leaderId);
    if (typeof answer === "number" && !this.#leads) this.#neededAfter = answer;
  }

  #keep(index: number): void {
    if (this.#kept.kind === "asked" && this.#kept.afterIndex === index) return;
    this.#kept = { kind: "asked", afterIndex: index };
    this.#parts.backups.log.keepAfter(index).catch(() => {
      this.#kept = { kind: "failed" };
    });
  }
}
