/**
 * A table that loses power: batches are visible once written and durable once flushed. After a crash any prefix of the
 * later batches remains, as in LevelDB without its own log.
 */
import { type NodeId, toNodeId } from "@strongroom/raft";
import { ByteReader, type Random } from "@strongroom/runtime";
import { decodeRow, mapKey, removedNodeKey, type SnapshotReader, type TableOp } from "@strongroom/storage";
import { violated } from "./violation.ts";

const REMOVED = mapKey(removedNodeKey(1).subarray(0, 1));

export class SimulatedTable {
  #rows: Map<string, Uint8Array>;
  #durable: Map<string, Uint8Array>;
  #unflushed: (readonly TableOp[])[] = [];

  constructor(rows: ReadonlyMap<string, Uint8Array> = new Map()) {
    this.#rows = new Map(rows);
    this.#durable = new Map(rows);
  }

  getSync(key: Uint8Array): Uint8Array | undefined {
    return this.#rows.get(mapKey(key));
  }

  /** Valid until the next batch. */
  snapshot(appliedIndex: number): SnapshotReader {
    return {
      appliedIndex,
      get: (key) => {
        const bytes = this.getSync(key);
        return bytes === undefined ? undefined : decodeRow(bytes);
      },
      iterate: () => violated("the simulation is synchronous", "a client iterates over rows"),
      retain: () => {},
      release: () => {},
      [Symbol.dispose]: () => {},
    };
  }

  write(ops: readonly TableOp[]): void {
    perform(this.#rows, ops);
    this.#unflushed.push(ops);
  }

  /** Starts a flush of everything written so far. The returned function completes it. */
  flush(): () => void {
    const count = this.#unflushed.length;
    return () => {
      for (const ops of this.#unflushed.splice(0, count)) perform(this.#durable, ops);
    };
  }

  crash(random: Random): void {
    // If only the process died, everything may remain; the worst case is nothing.
    const lost = random.below(this.#unflushed.length + 1);
    for (const ops of this.#unflushed.slice(0, this.#unflushed.length - lost)) perform(this.#durable, ops);
    this.#unflushed = [];
    this.#rows = new Map(this.#durable);
  }

  rows(): ReadonlyMap<string, Uint8Array> {
    return new Map(this.#rows);
  }

  /** The rows as of the last completed flush. Later flushes change the result. */
  flushedRows(): ReadonlyMap<string, Uint8Array> {
    return this.#durable;
  }

  /** Replaces the bytes of a row everywhere. */
  rot(key: Uint8Array, bytes: Uint8Array): void {
    this.#rows.set(mapKey(key), bytes);
    this.#durable.set(mapKey(key), bytes);
  }

  removedNodes(): readonly NodeId[] {
    const ids: NodeId[] = [];
    for (const key of this.#rows.keys())
      if (key.startsWith(REMOVED)) ids.push(toNodeId(new ByteReader(Buffer.from(key, "latin1"), 1).u64()));
    return ids;
  }
}

function perform(rows: Map<string, Uint8Array>, ops: readonly TableOp[]): void {
  for (const op of ops) {
    if (op.type === "put") rows.set(mapKey(op.key), op.value);
    else rows.delete(mapKey(op.key));
  }
}
