/**
 * Reports the heads of a worker's streams to the cluster every few seconds, if they have moved. The worker with the devices
 * also reports finished streams and what each device has received. No request waits for this, and a
 * report that fails is repeated by the next pass.
 */
import { type Counter, type Logger, type Metrics, PeriodicDuty, type Timers } from "@strongroom/runtime";
import type { AuditLog } from "../audit-log.ts";
import { failedHeadCommits } from "../audit-metrics.ts";
import { firstSeq } from "../consumer/retention.ts";
import type { AuditDisk } from "../stream/disk.ts";
import { type SegmentName, segmentsOf } from "../stream/names.ts";
import { streamHead } from "../stream/tail.ts";
import type { HeadUpdate } from "./head-update.ts";

export interface HeadKeeperParts {
  readonly log: AuditLog;
  /** The parts that only the worker with the devices has. */
  readonly node?: { readonly disk: AuditDisk; readonly deviceMarks: () => readonly HeadUpdate[] } | undefined;
  /** False while the node is sealed or the cluster's version is too old for heads. */
  readonly canCommit: () => boolean;
  readonly commit: (updates: readonly HeadUpdate[], signal: AbortSignal) => Promise<void>;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly metrics: Metrics;
}

const INTERVAL_MS = 3_000;
/** Only the newest streams of a node are checked for their ends. */
const WATCHED_STREAMS = 256;
const UPDATES_A_COMMIT = 64;

export class HeadKeeper extends PeriodicDuty {
  readonly #parts: HeadKeeperParts;
  readonly #failures: Counter;
  /** The updates of the last successful pass, as JSON. */
  #committed: ReadonlySet<string> = new Set();
  #ends: ReadonlyMap<string, HeadUpdate> = new Map();
  #failing = false;

  constructor(parts: HeadKeeperParts) {
    super({ intervalMs: INTERVAL_MS, timers: parts.timers });
    this.#parts = parts;
    this.#failures = failedHeadCommits(parts.metrics);
  }

  protected override async pass(): Promise<void> {
    const { log, node, canCommit, commit } = this.#parts;
    if (!canCommit()) return;
    const ofNode = node === undefined ? [] : [...(await this.#findEnds(node.disk)), ...node.deviceMarks()];
    const all = [...log.heads.map((head) => ({ stream: head.stream, head })), ...ofNode];
    const moved = all.filter((update) => !this.#committed.has(JSON.stringify(update)));
    // Otherwise a power failure could leave a stream shorter than its head in the cluster.
    if (moved.some((update) => "head" in update)) await log.sync();
    for (let at = 0; at < moved.length; at += UPDATES_A_COMMIT) {
      await commit(moved.slice(at, at + UPDATES_A_COMMIT), this.signal);
    }
    this.#committed = new Set(all.map((update) => JSON.stringify(update)));
    this.#failing = false;
  }

  protected override failed(error: Error): void {
    this.#failures.add();
    if (!this.#failing) this.#parts.logger.warn("the audit heads could not be committed; retrying", { error });
    this.#failing = true;
  }

  async #findEnds(disk: AuditDisk): Promise<Iterable<HeadUpdate>> {
    const streams = Map.groupBy(segmentsOf(await disk.listAside()), ({ stream }) => stream);
    const ends = new Map<string, HeadUpdate>();
    for (const [stream, segments] of [...streams].slice(-WATCHED_STREAMS)) {
      const end = this.#ends.get(stream) ?? (await durableEnd(disk, stream, segments));
      if (end !== undefined) ends.set(stream, end);
    }
    this.#ends = ends;
    return ends.values();
  }
}

/** Returns undefined unless the stream has ended. Syncs the end, which a power failure could otherwise replace. */
async function durableEnd(
  disk: AuditDisk,
  stream: string,
  segments: readonly SegmentName[],
): Promise<HeadUpdate | undefined> {
  const last = streamHead(disk, segments);
  if (last?.ended !== true) return undefined;
  const { seq } = last.link;
  const first = firstSeq(disk, segments[0]?.name ?? "") ?? seq;
  const name = segments.at(-1)?.name ?? "";
  // A compressed segment is durable already.
  const file = disk.stat(name)?.compressedBytes === undefined ? disk.open(name) : undefined;
  try {
    await file?.sync();
  } finally {
    file?.close();
  }
  return { stream, end: { seq, hash: last.hash, recovered: last.recovered, firstSeq: first } };
}
