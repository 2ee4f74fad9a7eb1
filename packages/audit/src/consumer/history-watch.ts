/** The condition that `retention_size` leaves a node fewer days of records than `retention_age` asks for. */
import type { Clock, Metrics, NodeCondition } from "@strongroom/runtime";
import { AUDIT_HISTORY_SHORT } from "../audit-conditions.ts";
import type { AuditDisk } from "../stream/disk.ts";
import type { RetentionOptions } from "./retention.ts";

interface HistoryWatchParts {
  readonly disk: AuditDisk;
  readonly clock: Clock;
  readonly metrics: Metrics;
}

/** An empty file keeps the condition through a restart. Its name has the time of the cut, and the limit that has made it. */
const MARKER = /^size-cut-(\d+)-(\d+)$/;
const DAY_MS = 86_400_000;

export class HistoryWatch {
  readonly #options: RetentionOptions;
  readonly #parts: HistoryWatchParts;
  readonly #condition: NodeCondition;
  /** Records before this time were deleted for a limit that is no lower than today's; 0 for none. */
  #cutUntilMs = 0;

  constructor(options: RetentionOptions, parts: HistoryWatchParts) {
    this.#options = options;
    this.#parts = parts;
    this.#condition = parts.metrics.condition(AUDIT_HISTORY_SHORT, parts.clock);
    for (const name of parts.disk.list()) {
      const [, untilMs, maxBytes] = MARKER.exec(name) ?? [];
      if (Number(maxBytes) >= options.maxBytes) this.#cutUntilMs = Math.max(this.#cutUntilMs, Number(untilMs));
    }
    this.#judge();
  }

  /** Takes `cutUntilMs` of a pass of the retention. Throws the disk's error. */
  passed(cutUntilMs: number): void {
    const isLater = Math.floor(cutUntilMs) > this.#cutUntilMs;
    if (isLater) this.#cutUntilMs = Math.floor(cutUntilMs);
    this.#judge();
    if (!isLater) return;
    const { disk } = this.#parts;
    const [before, name] = [disk.list(), `size-cut-${this.#cutUntilMs}-${this.#options.maxBytes}`];
    if (!before.includes(name)) disk.create(name).close();
    for (const other of before) if (other !== name && MARKER.test(other)) disk.remove(other);
  }

  #judge(): void {
    const coveredMs = this.#parts.clock.wallMs() - this.#cutUntilMs;
    const { maxAgeMs } = this.#options;
    const isShort = this.#cutUntilMs > 0 && coveredMs < maxAgeMs;
    const days = (ms: number): number => Math.floor((10 * Math.max(0, ms)) / DAY_MS) / 10;
    const detail = `the records cover ${days(coveredMs)} of ${days(maxAgeMs)} days`;
    this.#condition.set(isShort ? [{ name: "", detail }] : []);
  }
}
