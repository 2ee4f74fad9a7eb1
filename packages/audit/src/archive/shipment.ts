/** Decides when a node writes to one store, checks its files there, and removes those of nodes that are gone. */
import { asError, type Entropy, HOUR_MS, type RuntimeParts } from "@strongroom/runtime";
import type { SaltSource } from "../salt.ts";
import { indexKey } from "../search/segment-index.ts";
import type { AuditDisk } from "../stream/disk.ts";
import { sweepArchive } from "./archive-sweep.ts";
import type { ArchivingCluster, ClusterState } from "./archiving-cluster.ts";
import { currentMark, type Mark, memberOfSeries } from "./mark.ts";
import { type ArchiveFolders, type ArchiveStore, archiveKey, foldersIn } from "./objects.ts";
import type { PresentMember } from "./seen-members.ts";
import { SeriesWriter } from "./series-writer.ts";

export interface ShipmentParts extends RuntimeParts {
  readonly nodeId: string;
  readonly node: string;
  readonly retentionMs: number;
  readonly disk: AuditDisk;
  readonly keys: SaltSource;
  readonly cluster: ArchivingCluster;
  readonly entropy: Entropy;
}

/** Leaves half a minute for the pass itself. */
const PASS_MS = 30_000;
/** An idle member writes one mark in this time. */
export const MARK_MS = 60_000;
const RETRY_MS = 10_000;
const BEHIND_MS = 3 * PASS_MS;
const CLOSE_MS = 4000;

/** It holds the keys that it needs, so that it can close its series after a seal. */
export class Shipment {
  error = "";
  readonly #parts: ShipmentParts;
  readonly #keys: Readonly<Record<"key" | "indexKey", Uint8Array>>;
  readonly #folders: ArchiveFolders;
  readonly #writer: SeriesWriter;
  readonly #stopped = new AbortController();
  #state: (ClusterState & { readonly takesRecords: boolean }) | undefined;
  #members: readonly PresentMember[] = [];
  #passing: Promise<void> | undefined;
  #sweeping: Promise<void> | undefined;
  /** All are monotonic times. */
  readonly #dueMs = { pass: 0, mark: 0, check: 0, sweep: 0 };
  #currentMs: number;

  constructor(parts: ShipmentParts, store: ArchiveStore) {
    this.#parts = parts;
    this.#keys = { key: archiveKey(parts.keys), indexKey: indexKey(parts.keys) };
    this.#folders = foldersIn(store, this.#keys.key);
    this.#writer = new SeriesWriter({ ...parts, ...this.#keys, folders: this.#folders });
    this.#currentMs = parts.clock.monotonicMs();
  }

  get setBackMs(): number {
    return this.#writer.setBackMs;
  }

  get isBusy(): boolean {
    return this.#passing !== undefined || this.#sweeping !== undefined;
  }

  get isBehind(): boolean {
    return this.#parts.clock.monotonicMs() - this.#currentMs > BEHIND_MS;
  }

  look(state: ClusterState, takesRecords: boolean): void {
    const nowMs = this.#parts.clock.monotonicMs();
    if (this.#state?.isCopy !== state.isCopy) [this.#dueMs.pass, this.#dueMs.mark] = [0, 0];
    this.#state = { ...state, takesRecords };
    if (!takesRecords) this.#currentMs = nowMs;
    else if (nowMs >= this.#dueMs.pass) void this.#passOnce({ isClosed: false });
    // A copy removes nothing of the cluster that it was made from.
    if (state.isCopy || nowMs < this.#dueMs.sweep) return;
    this.#dueMs.sweep = nowMs + Math.min(HOUR_MS, Math.max(MARK_MS, this.#parts.retentionMs));
    this.#sweeping ??= this.#sweep(takesRecords).finally(() => {
      this.#sweeping = undefined;
    });
  }

  /** Idempotent. */
  stop(): void {
    this.#stopped.abort();
    for (const key of Object.values(this.#keys)) key.fill(0);
  }

  async flush(): Promise<void> {
    if (this.error !== "") return;
    await this.#passing;
    await this.#passOnce({ isClosed: false });
  }

  async close(): Promise<void> {
    const late = Promise.withResolvers<void>();
    const cancel = this.#parts.timers.after(CLOSE_MS, late.resolve);
    const finish = async (): Promise<void> => {
      while (this.#passing !== undefined) await this.#passing;
      await this.#passOnce({ isClosed: true });
    };
    await Promise.race([finish(), late.promise]);
    cancel();
    this.stop();
  }

  /** Starts a pass unless one is running. */
  #passOnce(kind: Pick<Mark, "isClosed">): Promise<void> {
    this.#passing ??= this.#pass(kind).finally(() => {
      this.#passing = undefined;
    });
    return this.#passing;
  }

  /** Never rejects. */
  async #pass({ isClosed }: Pick<Mark, "isClosed">): Promise<void> {
    const { clock, cluster, logger } = this.#parts;
    const { signal } = this.#stopped;
    if (this.#state?.takesRecords !== true || signal.aborted) return;
    const { clusterId, restoredMs, isCopy } = this.#state;
    const startMs = clock.monotonicMs();
    const [isMarkDue, isCheckDue] = [isClosed || startMs >= this.#dueMs.mark, startMs >= this.#dueMs.check];
    this.#dueMs.pass = startMs + PASS_MS;
    try {
      const times = { untilMs: Math.floor(clock.wallMs()), untilLogMs: Math.floor(cluster.logTimeMs()) };
      this.#members = await cluster.members().catch(() => this.#members);
      const pass = {
        ...times,
        clusterId,
        restoredMs,
        isCopy,
        isClosed,
        members: this.#members,
        isMarkDue,
        isCheckDue,
        signal,
      };
      if (await this.#writer.run(pass)) this.#dueMs.mark = startMs + MARK_MS;
      if (isCheckDue) this.#dueMs.check = startMs + HOUR_MS;
      this.#currentMs = startMs;
      this.error = "";
    } catch (error) {
      if (signal.aborted) return;
      if (this.error === "") logger.warn("the audit records could not be archived", { error: asError(error) });
      this.error = asError(error).message;
      this.#dueMs.pass = clock.monotonicMs() + RETRY_MS;
    }
  }

  /** Never rejects. */
  async #sweep(takesRecords: boolean): Promise<void> {
    const { clock, cluster, logger, retentionMs } = this.#parts;
    try {
      const present = new Set(takesRecords ? (await cluster.members()).map(({ id }) => id) : []);
      const goneMs = await cluster.departures();
      await sweepArchive({
        folders: this.#folders,
        key: this.#keys.key,
        // One clock that runs ahead must not delete records.
        nowMs: Math.min(clock.wallMs(), cluster.logTimeMs()),
        retentionMs,
        isKept: (series, marks) => present.has(memberOfSeries(series)) && isCurrent(series, marks),
        goneMs: (series) => goneMs(memberOfSeries(series)),
        signal: this.#stopped.signal,
      });
    } catch (error) {
      logger.debug("expired audit records could not be removed from a store", { error: asError(error) });
    }
  }
}

function isCurrent(series: string, marks: readonly Mark[]): boolean {
  const own = marks.filter((mark) => memberOfSeries(mark.series) === memberOfSeries(series));
  return currentMark(own.map((mark) => ({ mark })))?.mark.series === series;
}
