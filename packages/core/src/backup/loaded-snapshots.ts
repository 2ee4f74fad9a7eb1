/**
 * The snapshot that is loaded for recoveries; a cluster has at most one. A replicated row names it, and its rows stay
 * on the node that received it, from which the other nodes fetch what a request reads (ADR 30).
 */
import type { Barrier } from "@strongroom/barrier";
import { JsonRow, refused } from "@strongroom/logical";
import { type Entropy, toHex } from "@strongroom/runtime";
import { type ReplicatedStore, runTransaction, type Transaction } from "@strongroom/storage";
import { randomUuid } from "../common/base62.ts";
import { SYSTEM_SCOPE } from "../common/system-scope.ts";
import type { ArchivedMoment, BackupHost, SnapshotPlace, VerifiedSnapshot } from "../node/backup-host.ts";
import { FetchedRows } from "./fetched-rows.ts";
import { layoutOf, type SnapshotLayout } from "./snapshot-layout.ts";

export interface LoadedSnapshot extends SnapshotPlace, VerifiedSnapshot {
  /** The id of the cluster that loaded it. A cluster that is restored with this row lacks the snapshot's rows. */
  readonly loadedBy: string;
  readonly createdMs: number;
  readonly expiresMs: number;
  /** The schedule from whose store it was loaded, its address there, and the time and the timeline of a replay. */
  readonly origin?:
    | { readonly schedule: string; readonly url: string; readonly untilMs?: number; readonly timeline?: string }
    | undefined;
}

const PATH = "core/loaded-snapshot";
const ROW = new JsonRow<LoadedSnapshot>("the loaded snapshot", { version: 1 });
const LIFETIME_MS = 72 * 3_600_000;
/** A load may outlast the deadline of its request, so each of its transactions has its own. */
const TRANSACTION_MS = 10_000;

interface LoadedSnapshotsParts {
  readonly store: ReplicatedStore;
  readonly barrier: Barrier;
  readonly backups: BackupHost;
  readonly entropy: Entropy;
}

export class LoadedSnapshots {
  readonly #parts: LoadedSnapshotsParts;
  #known: { readonly id: string; readonly layout: SnapshotLayout } | undefined;

  constructor(parts: LoadedSnapshotsParts) {
    this.#parts = parts;
  }

  current(tx: Transaction): LoadedSnapshot | undefined {
    const { store, barrier } = this.#parts;
    const loaded = ROW.read(barrier.view(tx, SYSTEM_SCOPE), PATH);
    const isValid = loaded?.loadedBy === toHex(barrier.clusterId) && store.logTimeMs() < loaded.expiresMs;
    return isValid ? loaded : undefined;
  }

  /** Throws `LogicalError` if a snapshot is loaded already, and the errors of `BackupHost.load`. */
  load(file: AsyncIterable<Uint8Array>, origin?: LoadedSnapshot["origin"]): Promise<LoadedSnapshot> {
    return this.#load(async (id) => ({ ...(await this.#parts.backups.load(id, file)), origin }));
  }

  /** Works like `load`, for a moment in the archive of `schedule`. */
  loadMoment(schedule: string, archived: ArchivedMoment): Promise<LoadedSnapshot> {
    const { store, backup, atMs, timeline } = archived.moment;
    const origin = { schedule, url: store.url(backup), untilMs: atMs, timeline: timeline.id };
    return this.#load(async (id) => ({ ...(await this.#parts.backups.loadMoment(id, archived)), origin }));
  }

  /** Commits an entry that changes nothing, so the leader archives its log up to now. Throws like `load`. */
  async announceLoad(): Promise<void> {
    await this.#transact("write", (tx) => {
      this.#requireRoom(tx);
      this.delete(tx);
    });
  }

  async #load(
    keepRows: (id: string) => Promise<SnapshotPlace & VerifiedSnapshot & Pick<LoadedSnapshot, "origin">>,
  ): Promise<LoadedSnapshot> {
    const { store, barrier, entropy } = this.#parts;
    await this.#transact("read", (tx) => this.#requireRoom(tx));
    const verified = await keepRows(randomUuid(entropy));
    // If this fails, the node's sweep removes the rows.
    return this.#transact("write", (tx) => {
      this.#requireRoom(tx);
      const createdMs = Math.floor(store.logTimeMs());
      const times = { createdMs, expiresMs: createdMs + LIFETIME_MS };
      const loaded = { ...verified, ...times, loadedBy: toHex(barrier.clusterId) };
      ROW.write(barrier.view(tx, SYSTEM_SCOPE), PATH, loaded);
      return loaded;
    });
  }

  /** Removes the row. The caller passes the snapshot to `BackupHost.unload` after the commit. */
  delete(tx: Transaction): void {
    this.#parts.barrier.view(tx, SYSTEM_SCOPE).delete(PATH);
  }

  rowsOf(snapshot: LoadedSnapshot): FetchedRows {
    return new FetchedRows((range, count) => this.#parts.backups.rows(snapshot, range, count));
  }

  async layoutOf(snapshot: LoadedSnapshot): Promise<SnapshotLayout> {
    if (this.#known?.id === snapshot.id) return this.#known.layout;
    const layout = await layoutOf(this.rowsOf(snapshot), this.#parts.barrier);
    this.#known = { id: snapshot.id, layout };
    return layout;
  }

  /** Forgets the decrypted names of namespaces and mounts. */
  release(): void {
    this.#known = undefined;
  }

  #requireRoom(tx: Transaction): void {
    const other = this.current(tx);
    if (other !== undefined) throw refused(`the snapshot ${other.id} is loaded already: unload it first`);
  }

  async #transact<T>(mode: "read" | "write", body: (tx: Transaction) => T): Promise<T> {
    const { store } = this.#parts;
    return (await runTransaction(store, body, { mode, deadlineMs: store.clock.monotonicMs() + TRANSACTION_MS })).result;
  }
}
