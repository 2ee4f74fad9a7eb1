/**
 * Copies the committed log to a folder of segments, on the leader. It only reads the log, so a store that is away delays
 * no write. Committed entries are the same on all nodes, so the shippers of two leaders may overlap. All I/O and time
 * come in by constructor.
 */
import { asError, copyBytes, equalBytes, sleep, type Timers } from "@strongroom/runtime";
import { type BackupStore, BackupStoreError } from "../store/backup-store.ts";
import { encodeSegment, type LogEntry, type LogPosition, SegmentDamagedError, segmentMacInput } from "./segment.ts";
import { listSegments, segmentFileName } from "./segment-name.ts";
import { readSegment } from "./segment-reader.ts";

export interface CommittedEntries {
  /** The node has the entries above this index. */
  readonly keptAfter: number;
  readonly applied: LogPosition;
  /** Empty if the node has applied no later entry, or no longer has the first. */
  readonly entries: readonly LogEntry[];
}

export interface CommittedLog {
  /** The applied entries after `index` that fit into `maxBytes`, but at least one unless that is 0. */
  read(index: number, maxBytes: number): Promise<CommittedEntries>;
  /** The position after `entries`, which follow `position`. */
  positionAfter(position: LogPosition, entries: readonly LogEntry[]): LogPosition;
  /** Signs with a key that the keyring has at every position. */
  sign(message: Uint8Array): { readonly keyId: number; readonly mac: Uint8Array };
}

export interface LogShipperOptions {
  readonly clusterId: Uint8Array;
  /** Earlier entries are not needed, because a backup follows this position. */
  readonly start: LogPosition;
  /** The least time between two segments that are not full. */
  readonly intervalMs?: number;
  readonly segmentBytes?: number;
}

export interface LogShipperParts {
  readonly folder: BackupStore;
  readonly log: CommittedLog;
  readonly timers: Pick<Timers, "after">;
  /** The log time. */
  readonly nowMs: () => number;
}

const INTERVAL_MS = 2_000;
/** The thread that serves requests hashes a segment in one piece. */
const SEGMENT_BYTES = 4 * 1024 * 1024;
const ATTEMPT_MS = 30_000;
/** If more of the newest segments are damaged, the shipper begins at its start again. */
const CANDIDATES = 4;

type Outcome = "idle" | "shipped" | "more" | "failed" | "lost";

export class LogShipper {
  readonly #options: LogShipperOptions;
  readonly #parts: LogShipperParts;
  #position: LogPosition | undefined;
  /** After a failure the store may have the segment nevertheless, so it is asked again. */
  #mustList = true;
  #waitingSinceMs: number | undefined;
  /** The time of the first notice since the log was last read. */
  #notifiedMs: number | undefined;
  #error: string | undefined;
  #hasCaughtUp = false;
  #wake = (): void => {};

  constructor(options: LogShipperOptions, parts: LogShipperParts) {
    this.#options = options;
    this.#parts = parts;
    this.notify();
  }

  /** The end of the archive. Undefined until the store has been listed. */
  get position(): LogPosition | undefined {
    return this.#position;
  }

  /** The log time since which an entry waits for the store, if one does. */
  get waitingSinceMs(): number | undefined {
    return this.#waitingSinceMs ?? this.#notifiedMs;
  }

  /** True once this shipper has reached the end of the log. */
  get hasCaughtUp(): boolean {
    return this.#hasCaughtUp;
  }

  /** The reason why the last attempt failed, if it did. */
  get error(): string | undefined {
    return this.#error;
  }

  /** Reports that the node has applied entries. Without this call the shipper asks neither log nor store. */
  notify(): void {
    if (this.#notifiedMs !== undefined) return;
    this.#notifiedMs = this.#parts.nowMs();
    this.#wake();
  }

  /** Ships until `signal` is aborted, or until the node lacks the entries that continue the archive. Never rejects. */
  async run(signal: AbortSignal): Promise<"stopped" | "lost"> {
    const { timers } = this.#parts;
    signal.addEventListener("abort", () => this.#wake(), { once: true });
    while (!signal.aborted) {
      if (this.waitingSinceMs === undefined) {
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
        continue;
      }
      const interval = sleep(timers, this.#options.intervalMs ?? INTERVAL_MS, signal);
      const outcome = await this.#attempt(signal);
      if (outcome === "lost") return "lost";
      if (outcome === "shipped" || outcome === "failed") await interval;
    }
    return "stopped";
  }

  /** Awaits a call that ignores its signal too: each call to a folder that hangs takes a thread of the process. */
  async #attempt(signal: AbortSignal): Promise<Outcome> {
    const attempt = new AbortController();
    const abort = (): void => attempt.abort(new BackupStoreError("the store does not answer"));
    const cancel = this.#parts.timers.after(ATTEMPT_MS, abort);
    signal.addEventListener("abort", abort);
    try {
      if (this.#mustList || this.#position === undefined) this.#position = await this.#findEnd(attempt.signal);
      this.#mustList = false;
      const outcome = await this.#ship(this.#position, attempt.signal);
      this.#error = undefined;
      return outcome;
    } catch (error) {
      this.#mustList = true;
      this.#error = asError(attempt.signal.aborted ? attempt.signal.reason : error).message;
      return "failed";
    } finally {
      cancel();
      signal.removeEventListener("abort", abort);
    }
  }

  /** Lists only the segments that this node's log can continue, so the listing is short however long the archive is. */
  async #findEnd(signal: AbortSignal): Promise<LogPosition> {
    const { folder, log } = this.#parts;
    const { clusterId, start } = this.#options;
    const known = this.#position ?? start;
    const { keptAfter, applied } = await log.read(known.index, 0);
    const newest: string[] = [];
    for await (const { name, lastIndex } of listSegments(folder, Math.max(known.index, keptAfter - 1), signal)) {
      if (lastIndex > applied.index) break;
      if (newest.unshift(name) > CANDIDATES) newest.pop();
    }
    for (const name of newest) {
      try {
        const { after } = await readSegment(folder, { name, clusterId }, signal);
        return { ...after, chain: copyBytes(after.chain) };
      } catch (error) {
        if (!(error instanceof SegmentDamagedError)) throw error;
      }
    }
    return known;
  }

  async #ship(before: LogPosition, signal: AbortSignal): Promise<Outcome> {
    const { folder, log } = this.#parts;
    const { clusterId, segmentBytes = SEGMENT_BYTES } = this.#options;
    this.#waitingSinceMs = this.waitingSinceMs;
    this.#notifiedMs = undefined;
    const { keptAfter, applied, entries } = await log.read(before.index, segmentBytes);
    if (before.index < keptAfter) return "lost";
    const after = log.positionAfter(before, entries);
    const isAll = after.index >= applied.index;
    // The archive ends in another history, such as that of a copied disk.
    if (isAll && !equalBytes(after.chain, applied.chain)) return "lost";
    if (entries.length > 0) {
      const header = { clusterId, before, after };
      const file = encodeSegment({ ...header, ...log.sign(segmentMacInput(header)), entries });
      await folder.write(segmentFileName(header), once(file), signal);
    }
    this.#position = after;
    this.#waitingSinceMs = isAll ? undefined : after.logTimeMs;
    if (!isAll) return "more";
    this.#hasCaughtUp = true;
    return entries.length > 0 ? "shipped" : "idle";
  }
}

async function* once(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  yield bytes;
}
