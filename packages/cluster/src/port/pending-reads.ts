/** The reads of one worker that wait for a read index. All that start in one turn share one request to the replica. */
import type { WorkerToReplica } from "./messages.ts";

export interface Reader {
  /** True if the read also waits for an entry, and needs the index only if that fails to come. */
  readonly isFallback: boolean;
  /** A state at or above `index` can serve the read. */
  readonly confirmed: (index: number) => void;
  readonly failed: (error: Error) => void;
}

export class PendingReads {
  readonly #asked = new Map<number, readonly Reader[]>();
  #new: Reader[] = [];
  #nextId = 1;

  add(reader: Reader): void {
    this.#new.push(reader);
  }

  /** The request for the reads that were added since the last call; undefined if there are none. */
  take(): Extract<WorkerToReplica, { type: "read" }> | undefined {
    if (this.#new.length === 0) return undefined;
    const id = this.#nextId++;
    const isFallback = this.#new.every((reader) => reader.isFallback);
    this.#asked.set(id, this.#new);
    this.#new = [];
    return { type: "read", id, isFallback };
  }

  /** The replica's answer; ignored if all reads of this id have failed. */
  confirmed(id: number, index: number): void {
    const readers = this.#asked.get(id) ?? [];
    this.#asked.delete(id);
    for (const reader of readers) reader.confirmed(index);
  }

  failAll(error: Error): void {
    const readers = [...[...this.#asked.values()].flat(), ...this.#new];
    this.#asked.clear();
    this.#new = [];
    for (const reader of readers) reader.failed(error);
  }
}
