/** A committed log in memory, with a chain of its own. */
import { createHash } from "node:crypto";
import { equalBytes, toUuid } from "@strongroom/runtime";
import type { CommittedEntries, CommittedLog } from "../log/committed-log.ts";
import type { LogPosition } from "../log/log-position.ts";
import { encodeSegment, type LogEntry } from "../log/segment.ts";
import { segmentFileName } from "../log/segment-name.ts";
import type { TimelineRecord } from "../timelines/timeline-record.ts";

type Signature = ReturnType<CommittedLog["sign"]>;

export const CLUSTER_ID: Uint8Array = new Uint8Array(16).fill(7);
export const OWNER = "00000000000000aa";
export const RECORD: TimelineRecord = {
  id: toUuid(CLUSTER_ID),
  clusterId: toUuid(CLUSTER_ID),
  barrierId: "ab".repeat(16),
  role: "original",
  sinceMs: 0,
};
const SIGNATURE: Signature = { keyId: 1, mac: new Uint8Array(32) };

export class ModelLog implements CommittedLog {
  readonly entries: LogEntry[] = [];
  keptAfter = 0;
  reads = 0;
  readonly #timesMs = [0];
  readonly #timeOf: (index: number) => number;

  /** `timeOf` gives the log time of a new entry. */
  constructor(timeOf = (index: number): number => index * 1000) {
    this.#timeOf = timeOf;
  }

  append(count = 1, fill = 0): this {
    for (let left = count; left > 0; left--) {
      const index = this.entries.length + 1;
      this.#timesMs.push(this.#timeOf(index));
      this.entries.push({ index, term: 1, type: "EntryNormal", data: new Uint8Array(10).fill(index + fill) });
    }
    return this;
  }

  at(index: number): LogPosition {
    return this.positionAfter({ index: 0, chain: new Uint8Array(32), logTimeMs: 0 }, this.entries.slice(0, index));
  }

  /** The name and the file of the segment with the entries from `first` to `last`. */
  segment(first: number, last: number, clusterId: Uint8Array = CLUSTER_ID): [name: string, file: Uint8Array] {
    const header = { clusterId, before: this.at(first - 1), after: this.at(last) };
    const entries = this.entries.slice(first - 1, last);
    return [segmentFileName(header), encodeSegment({ ...header, ...SIGNATURE, entries })];
  }

  async read(index: number, maxBytes: number): Promise<CommittedEntries> {
    this.reads++;
    const entries = index < this.keptAfter ? [] : this.entries.slice(index, index + Math.ceil(maxBytes / 10));
    return { keptAfter: this.keptAfter, applied: this.at(this.entries.length), entries };
  }

  positionAfter(position: LogPosition, entries: readonly LogEntry[]): LogPosition {
    return entries.reduce(
      ({ chain }, { index, data }) => ({
        index,
        chain: new Uint8Array(createHash("sha256").update(chain).update(data).digest()),
        logTimeMs: this.#timesMs[index] ?? 0,
      }),
      position,
    );
  }

  sign(): Signature {
    return SIGNATURE;
  }

  verify({ mac }: Signature): boolean {
    return equalBytes(mac, SIGNATURE.mac);
  }
}
