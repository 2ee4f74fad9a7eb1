/**
 * Generations without a disk, for tests, simulations and the development server. They can simulate a power failure: the
 * batches since the last flush survive up to some batch, and the later ones are lost.
 */

import type { Index } from "@strongroom/raft";
import { copyBytes, type Random } from "@strongroom/runtime";
import { mapKey, type Table, type TableImage, type TableOp, type TableSnapshot } from "@strongroom/storage";
import { MemoryTable } from "@strongroom/storage/testing";
import { ReplicaFatalError } from "../errors.ts";
import { type GenerationBuild, type GenerationStore, INITIAL_GENERATION } from "../generation-store.ts";

export interface MemoryGenerationsOptions {
  /** Tracks unflushed writes, so that `crash` can lose them. Every write is then stored twice. */
  readonly crashable?: boolean;
}

const ALL_KEYS = { gte: Uint8Array.of(0), lt: Uint8Array.of(0xff) };

export class MemoryGenerations implements GenerationStore {
  readonly #crashable: boolean;
  readonly #contents = new Map<string, Content>();
  #builds = 0;

  constructor(options: MemoryGenerationsOptions = {}) {
    this.#crashable = options.crashable ?? false;
  }

  path(name: string): string {
    return name;
  }

  async open(name: string): Promise<Table> {
    const content = this.#contents.getOrInsertComputed(name, () => {
      if (name !== INITIAL_GENERATION) throw new ReplicaFatalError(`There is no state ${name}.`);
      return new Content(this.#crashable);
    });
    return new OpenTable(content);
  }

  async build(index: Index): Promise<GenerationBuild> {
    const name = `state-${index}-${this.#builds++}`;
    const content = new Content(this.#crashable);
    const table = new OpenTable(content);
    return {
      name,
      table,
      complete: async () => {
        await table.flush();
        this.#contents.set(name, content);
      },
      abort: async () => {
        // Other openers cannot see the table before it is complete.
      },
    };
  }

  async retainOnly(name: string): Promise<void> {
    for (const other of this.#contents.keys()) if (other !== name) this.#contents.delete(other);
  }

  /** Returns independent generations with the rows that these have at the call. */
  async copy(): Promise<MemoryGenerations> {
    const copy = new MemoryGenerations({ crashable: this.#crashable });
    copy.#builds = this.#builds;
    const snapshots = [...this.#contents].map(([name, { table }]) => [name, table.snapshot()] as const);
    for (const [name, snapshot] of snapshots) {
      const rows = await snapshot.iterator(ALL_KEYS).next(Number.MAX_SAFE_INTEGER);
      const content = new Content(this.#crashable);
      content.write(rows.map(({ key, value }) => ({ type: "put", key, value })));
      content.flush();
      copy.#contents.set(name, content);
    }
    return copy;
  }

  /** Simulates a power failure. Tables that were open must not be used any more; new ones show what survived. */
  crash(random: Random): void {
    for (const [name, content] of this.#contents) this.#contents.set(name, content.afterCrash(random));
  }
}

/** The contents of a directory, shared by all its openers. */
class Content {
  readonly table = new MemoryTable();
  /** The rows that survive a power failure, by key. */
  readonly #durable: Map<string, TableOp> | undefined;
  #unflushed: (readonly TableOp[])[] = [];

  constructor(crashable: boolean) {
    this.#durable = crashable ? new Map() : undefined;
  }

  write(ops: readonly TableOp[]): void {
    this.table.writeSync(ops);
    if (this.#durable !== undefined) this.#unflushed.push(ops.map(copyOf));
  }

  flush(): void {
    for (const op of this.#unflushed.flat()) {
      if (op.type === "put") this.#durable?.set(mapKey(op.key), op);
      else this.#durable?.delete(mapKey(op.key));
    }
    this.#unflushed = [];
  }

  /** The flushed batches and a few of those that followed, since LevelDB also flushes by itself. */
  afterCrash(random: Random): Content {
    if (this.#durable === undefined) return this;
    this.#unflushed.length = random.below(this.#unflushed.length + 1);
    this.flush();
    const content = new Content(true);
    content.write([...this.#durable.values()]);
    content.flush();
    return content;
  }
}

function copyOf(op: TableOp): TableOp {
  if (op.type === "delete") return { type: "delete", key: copyBytes(op.key) };
  return { type: "put", key: copyBytes(op.key), value: copyBytes(op.value) };
}

/** One opener's view: after it is closed, the next opener finds the same contents. */
class OpenTable implements Table {
  readonly #content: Content;

  constructor(content: Content) {
    this.#content = content;
  }

  getSync(key: Uint8Array): Uint8Array | undefined {
    return this.#content.table.getSync(key);
  }

  async write(ops: readonly TableOp[]): Promise<void> {
    this.#content.write(ops);
  }

  snapshot(): TableSnapshot {
    return this.#content.table.snapshot();
  }

  image(): Promise<TableImage> {
    return this.#content.table.image();
  }

  async flush(): Promise<void> {
    this.#content.flush();
  }

  async close(): Promise<void> {
    // The contents outlive their openers.
  }
}
