/** The latest heads of the audit streams of all nodes: one system row for each stream. */
import { type HeadUpdate, MAX_HEADS, type StreamHeads, updatedHeads } from "@strongroom/audit";
import type { Barrier } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import { toUuid } from "@strongroom/runtime";
import { type ReplicatedStore, runTransaction, type Transaction } from "@strongroom/storage";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";

const PREFIX = "core/audit-heads/";
const ROW = new JsonRow<StreamHeads>("the heads of an audit stream", { version: 1 });
const COMMIT_TIMEOUT_MS = 10_000;

/** Returns the heads of all streams, by name. */
export async function readAuditHeads(tx: Transaction, barrier: Barrier): Promise<readonly StreamHeads[]> {
  const rows = barrier.view(tx, SYSTEM_SCOPE);
  return (await rows.list(PREFIX)).flatMap((stream) => ROW.read(rows, PREFIX + stream) ?? []);
}

/** Returns the `member` of the streams that a node of this cluster writes. */
function memberOf(barrier: Barrier, nodeId: number): string {
  return `${toUuid(barrier.clusterId)}/${nodeId}`;
}

/** Commits what one node reports about its streams. */
export class AuditHeadWriter {
  readonly #store: ReplicatedStore;
  readonly #barrier: Barrier;
  readonly #node: { readonly id: number; readonly name: string };
  readonly #maxStreams: number;

  constructor(
    node: { readonly id: number; readonly name: string },
    parts: { readonly store: ReplicatedStore; readonly barrier: Barrier },
    maxStreams: number = MAX_HEADS,
  ) {
    this.#node = node;
    this.#store = parts.store;
    this.#barrier = parts.barrier;
    this.#maxStreams = maxStreams;
  }

  /** False while the node is sealed. */
  canCommit(): boolean {
    return !this.#barrier.sealed;
  }

  /** Writes nothing if the cluster knows all of `updates`. Throws like `runTransaction`. */
  async commit(updates: readonly HeadUpdate[], signal: AbortSignal): Promise<void> {
    const deadlineMs = this.#store.clock.monotonicMs() + COMMIT_TIMEOUT_MS;
    const write = { mode: "write", deadlineMs, signal } as const;
    const { result: added } = await runTransaction(this.#store, (tx) => this.#write(tx, updates), write);
    if (!added) return;
    // A transaction that lists must not write, so the surplus is found in one of its own.
    const read = { ...write, mode: "read" } as const;
    const { result: all } = await runTransaction(this.#store, (tx) => readAuditHeads(tx, this.#barrier), read);
    const surplus = all.toSorted((a, b) => b.time.localeCompare(a.time)).slice(this.#maxStreams);
    if (surplus.length === 0) return;
    const remove = (tx: Transaction): void => {
      for (const { stream } of surplus) this.#barrier.view(tx, SYSTEM_SCOPE).delete(PREFIX + stream);
    };
    await runTransaction(this.#store, remove, write);
  }

  /** Returns true if a stream was added. */
  #write(tx: Transaction, updates: readonly HeadUpdate[]): boolean {
    const rows = this.#barrier.view(tx, SYSTEM_SCOPE);
    const time = new Date(Math.floor(this.#store.logTimeMs())).toISOString();
    const origin = { node: this.#node.name, member: memberOf(this.#barrier, this.#node.id) };
    let added = false;
    for (const [stream, ofStream] of Map.groupBy(updates, (update) => update.stream)) {
      const known = ROW.read(rows, PREFIX + stream);
      added ||= known === undefined;
      const next = ofStream.reduce(updatedHeads, known ?? { stream, ...origin, time, expired_seq: 0, devices: [] });
      if (JSON.stringify(next) !== JSON.stringify(known)) rows.put(PREFIX + stream, ROW.encode({ ...next, time }));
    }
    return added;
  }
}
