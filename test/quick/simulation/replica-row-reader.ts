/**
 * A worker's reads by read set (ADR 57). The product's lease, marks, `ReadSet`, `Transaction` and `StateCache` decide
 * what a read may use. The waits between its runs are promises in the product, so this file has a synchronous form of them.
 */
import { decodeAppliedIndex, REPLICA_STATE_KEY, type ReplicaToWorker, SharedReadLease } from "@strongroom/cluster";
import { unpackKeys } from "@strongroom/cluster/testing";
import { equalBytes, fromUtf8, present } from "@strongroom/runtime";
import {
  decodeRow,
  KEY_KIND,
  mapKey,
  OutdatedReadError,
  type PendingWrites,
  prefixRange,
  ReadSet,
  type Row,
  type RowIterator,
  type SnapshotReader,
  Transaction,
} from "@strongroom/storage";
import { StateCache } from "@strongroom/system/testing";
import {
  ABSENT,
  QUIET,
  REFUSED,
  type RowRequest,
  respond,
  SECRETS,
  SETTING,
  SETTING_EPOCH,
  TOKENS,
} from "./replica-row-history.ts";
import type { SimulatedTable } from "./replica-table.ts";
import type { WorkerParts } from "./replica-worker.ts";

interface OpenRead {
  readonly request: RowRequest;
  /** The commit index at its arrival. */
  readonly commit: number;
  /** Undefined if it reads without a read set. */
  readonly pending: PendingWrites | undefined;
  waits: number;
}

interface Wait {
  readonly read: OpenRead;
  /** The index that the read set needs, and the term that the log had there. */
  readonly neededIndex: number;
  readonly term: number | undefined;
  readIndex: number;
}

const NEVER = Number.POSITIVE_INFINITY;
const ALL_SECRETS = prefixRange(Uint8Array.of(KEY_KIND.barrier));

export class RowReader {
  readonly #parts: WorkerParts;
  readonly #askReadIndex: (isFallback: boolean) => number;
  readonly #tokens = new StateCache<string>("row", TOKENS.length);
  readonly #settings = new StateCache<string>("epoch", 1);
  /** Maps the id of a read index to the read that waits for it. */
  readonly #waits = new Map<number, Wait>();
  #lease: SharedReadLease | undefined;
  #state: SnapshotReader;
  /** The index up to which the caches were invalidated. */
  #delivered = 0;
  #isRestarted = false;

  /** `askReadIndex` sends a request to the replica, and returns its id. */
  constructor(parts: WorkerParts, askReadIndex: (isFallback: boolean) => number) {
    this.#parts = parts;
    this.#askReadIndex = askReadIndex;
    this.#state = copyOf(parts.process.table);
  }

  get openCount(): number {
    return this.#waits.size;
  }

  /** Begins a random request. */
  read(): void {
    const { world, node } = this.#parts;
    const { choices, oracle, tally } = world;
    const lease = present(this.#lease, "a worker reads once it is attached");
    const request: RowRequest = {
      token: choices.pick(TOKENS),
      secret: choices.chance(10) ? "list" : choices.below(SECRETS.length),
    };
    const { appliedIndex } = this.#refresh();
    const pending = lease.pendingWrites(appliedIndex, node.clock);
    const read: OpenRead = { request, commit: oracle.commit, pending, waits: 0 };
    if (pending !== undefined || lease.admits(appliedIndex, node.clock)) {
      this.#run(read, pending);
      return;
    }
    if (lease.admits(NEVER, node.clock)) {
      const isMembership = node.mirror.hasConfChangeAbove(appliedIndex);
      tally.mark(isMembership ? "read set: met a membership entry" : "read set: met the general mark");
    }
    this.#wait(read, NEVER);
  }

  hear(message: ReplicaToWorker): void {
    if (message.type === "attached") {
      this.#lease = new SharedReadLease(message.readLease);
      this.#isRestarted = message.incarnation > this.#parts.world.swarm.workers;
      this.#replaceState(0);
    } else if (message.type === "generation") {
      for (const { read } of this.#waits.values())
        if (read.pending !== undefined) this.#parts.world.tally.mark("read set: met a snapshot");
      this.#replaceState(message.index);
    } else if (message.type === "applied") {
      this.#delivered = Math.max(this.#delivered, message.index);
      for (const key of unpackKeys(message.keys)) {
        this.#tokens.invalidate(key, message.index);
        if (equalBytes(key, SETTING_EPOCH)) this.#settings.clear(message.index);
      }
    } else if (message.type === "read-index") {
      const wait = this.#waits.get(message.id);
      if (wait !== undefined) wait.readIndex = message.index;
    } else return;
    if (this.#waits.size > 0) this.#endWaits();
  }

  #replaceState(index: number): void {
    for (const cache of [this.#tokens, this.#settings]) cache.clear(index);
    this.#state = copyOf(this.#parts.process.table);
    this.#delivered = Math.max(this.#delivered, this.#state.appliedIndex);
  }

  /** Keeps the older state while the table has changes that the caches have not heard of. */
  #refresh(): SnapshotReader {
    const { table } = this.#parts.process;
    if (this.#state.appliedIndex < this.#delivered && appliedIndexOf(table) === this.#delivered)
      this.#state = copyOf(table);
    return this.#state;
  }

  #wait(read: OpenRead, neededIndex: number): void {
    const term = this.#parts.node.mirror.volatileTermAt(neededIndex);
    this.#waits.set(this.#askReadIndex(neededIndex !== NEVER), { read, neededIndex, term, readIndex: NEVER });
  }

  #endWaits(): void {
    const { world, node } = this.#parts;
    const { appliedIndex } = this.#refresh();
    for (const [id, { read, neededIndex, term, readIndex }] of new Map(this.#waits)) {
      if (appliedIndex < Math.min(neededIndex, readIndex)) continue;
      this.#waits.delete(id);
      const hasEntry = appliedIndex >= neededIndex;
      if (read.pending !== undefined) {
        world.tally.mark(hasEntry ? "read set: ran again" : "read set: ended by its read index");
        const termNow = node.mirror.volatileTermAt(neededIndex);
        if (termNow !== term && termNow !== 0) world.tally.mark("read set: met a truncation");
        if (this.#lease?.isSet === false) world.tally.mark("read set: outlived its lease");
      }
      this.#run(read, hasEntry ? read.pending : undefined);
    }
  }

  /** Runs the handler once, and responds or waits. Without `pending`, the state is known to be linearizable. */
  #run(read: OpenRead, pending: PendingWrites | undefined): void {
    const { world, node } = this.#parts;
    const { appliedIndex } = this.#state;
    const readSet = pending && new ReadSet(pending, appliedIndex);
    const tx = new Transaction(this.#state, { readOnly: true, readSet });
    let lastKey: Uint8Array | undefined;
    let response: string;
    try {
      response = respond(read.request, {
        get: (key) => {
          lastKey = key;
          return this.#get(tx, key);
        },
        list: () => {
          // An iterator is asynchronous, so the rows come from the state beneath it.
          tx.iterate(ALL_SECRETS);
          return SECRETS.map((key) => textOf(this.#state.get(key)));
        },
      });
    } catch (error) {
      if (readSet === undefined || !(error instanceof OutdatedReadError)) throw error;
      world.tally.mark(++read.waits === 1 ? "read set: waited" : "read set: waited twice");
      if (lastKey === QUIET) world.tally.mark("read set: met a shared slot");
      this.#wait(read, readSet.neededIndex);
      return;
    }
    const index = Math.max(appliedIndex, read.commit);
    world.rows.answered({ node: node.id, request: read.request, index, response });
    if (appliedIndex >= read.commit) return;
    const kind = response === REFUSED ? "a refusal" : response === ABSENT ? "an absent row" : "a value";
    world.tally.mark(`read set: ${kind} ahead of a commit`);
    if (this.#isRestarted) world.tally.mark("read set: ahead of a commit after a restart");
  }

  #get(tx: Transaction, key: Uint8Array): string | undefined {
    const cache = key === SETTING ? this.#settings : TOKENS.includes(key) ? this.#tokens : undefined;
    const id = mapKey(key);
    const cached = cache?.get(tx, id);
    if (cached !== undefined) return cached;
    const value = textOf(tx.get(key));
    if (value !== undefined) cache?.fill(id, tx, value);
    return value;
  }
}

/** Copies the rows that requests use. */
function copyOf(table: SimulatedTable): SnapshotReader {
  const rows = new Map([SETTING, ...TOKENS, ...SECRETS].map((key) => [key, table.getSync(key)]));
  return {
    appliedIndex: appliedIndexOf(table),
    get: (key) => {
      const bytes = rows.get(key);
      return bytes && decodeRow(bytes);
    },
    iterate: () => ({}) as RowIterator,
    retain: () => {},
    release: () => {},
    [Symbol.dispose]: () => {},
  };
}

function appliedIndexOf(table: SimulatedTable): number {
  const state = table.getSync(REPLICA_STATE_KEY);
  return state === undefined ? 0 : decodeAppliedIndex(state);
}

function textOf(row: Row | undefined): string | undefined {
  return row && fromUtf8(row.value);
}
