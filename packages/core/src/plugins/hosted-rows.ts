/**
 * The rows of a mount for one instance. Each write is one command. It guards the term, and a row that each instance writes at
 * its start, so a delayed write of an earlier instance never takes effect. No one else writes the plugin's rows meanwhile. The
 * node's own state is therefore current for the instance once it has the instance's last write.
 */
import { InvalidPathError } from "@strongroom/barrier";
import {
  invalid,
  LogicalError,
  type LogicalStorage,
  markedChild,
  type PluginRows,
  pluginFolderPath,
  pluginRowPath,
  refused,
  unmarkedChild,
} from "@strongroom/logical";
import { fromUtf8, StrongroomError, utf8 } from "@strongroom/runtime";
import {
  type ReplicatedStore,
  readSnapshot,
  runTransaction,
  type Transaction,
  type TransactionPacer,
} from "@strongroom/storage";

const INSTANCE_PATH = "plugin-instance";
const DEADLINE_MS = 10_000;
/** The codes of commits that have surely had no effect. */
const NOT_APPLIED: ReadonlySet<string> = new Set([
  "not_committed",
  "disk_full",
  "too_large",
  "command_rejected",
  "leadership_lost",
  "unavailable",
  "namespace_sealed",
]);

export interface HostedRowsParts {
  readonly store: ReplicatedStore;
  readonly term: number;
  /** Random. */
  readonly instanceId: string;
  /** Enters the mount's namespace. Throws `LogicalError` if the instance may no longer use its rows. */
  readonly storageOf: (tx: Transaction) => LogicalStorage;
  readonly pacerOf: () => TransactionPacer;
  /** Is called for a write that may or may not have committed. The instance cannot know its rows any more. */
  readonly onUnknownOutcome: () => void;
}

type Body<T> = (storage: LogicalStorage, tx: Transaction) => Promise<T> | T;

export class HostedRows implements PluginRows {
  readonly #parts: HostedRowsParts;
  #writtenIndex = 0;
  #isClosed = false;

  constructor(parts: HostedRowsParts) {
    this.#parts = parts;
  }

  /** Takes the rows from all earlier instances. Call it first. */
  claim(): Promise<void> {
    return this.#commit((storage) => storage.put(INSTANCE_PATH, utf8(this.#parts.instanceId)));
  }

  close(): void {
    this.#isClosed = true;
  }

  get(key: string): Promise<Uint8Array | undefined> {
    return this.read((storage) => storage.get(pluginRowPath(key)));
  }

  put(key: string, value: Uint8Array): Promise<void> {
    return this.write((storage) => storage.put(pluginRowPath(key), value));
  }

  delete(key: string): Promise<void> {
    return this.write((storage) => storage.delete(pluginRowPath(key)));
  }

  async list(prefix: string, { after, limit }: Parameters<PluginRows["list"]>[1] = {}): Promise<readonly string[]> {
    const page = { ...(after !== undefined && { after: markedChild(after) }), ...(limit !== undefined && { limit }) };
    const names = await this.read((storage) => storage.list(pluginFolderPath(prefix), page));
    return names.map(unmarkedChild);
  }

  async read<T>(body: Body<T>): Promise<T> {
    const { store, pacerOf } = this.#parts;
    const run = (tx: Transaction): Promise<T> | T => body(this.#storage(tx), tx);
    try {
      using local = store.localSnapshot();
      if (local.appliedIndex >= this.#writtenIndex) return await readSnapshot(local, run, pacerOf());
      return (await runTransaction(store, run, { mode: "read", pacer: pacerOf(), deadlineMs: this.#deadlineMs() }))
        .result;
    } catch (error) {
      throw error instanceof StrongroomError ? forPlugin(error) : error;
    }
  }

  /** Throws `LogicalError` if nothing was written. */
  write<T>(body: Body<T>): Promise<T> {
    return this.#commit((storage, tx) => {
      if (storage.decoded(INSTANCE_PATH, fromUtf8) !== this.#parts.instanceId) throw ended();
      return body(storage, tx);
    });
  }

  async #commit<T>(body: Body<T>): Promise<T> {
    const { store, term, pacerOf, onUnknownOutcome } = this.#parts;
    const run = (tx: Transaction): Promise<T> | T => {
      tx.guardRaftTerm(term);
      return body(this.#storage(tx), tx);
    };
    try {
      const options = { mode: "write", pacer: pacerOf(), deadlineMs: this.#deadlineMs() } as const;
      const { result, revision } = await runTransaction(store, run, options);
      this.#writtenIndex = Math.max(this.#writtenIndex, revision?.index ?? 0);
      return result;
    } catch (error) {
      const isRefusal = error instanceof LogicalError || error instanceof InvalidPathError;
      if (isRefusal || (error instanceof StrongroomError && NOT_APPLIED.has(error.code))) throw forPlugin(error);
      this.close();
      onUnknownOutcome();
      throw error;
    }
  }

  #storage(tx: Transaction): LogicalStorage {
    const { store, term, storageOf } = this.#parts;
    if (this.#isClosed || !store.isLeaderNode() || store.raftTerm() !== term) throw ended();
    return storageOf(tx);
  }

  #deadlineMs(): number {
    return this.#parts.store.clock.monotonicMs() + DEADLINE_MS;
  }
}

function ended(): LogicalError {
  return refused("this instance of the plugin has ended");
}

/** A plugin gets the message only of a `LogicalError`. */
function forPlugin(error: StrongroomError): LogicalError {
  return error instanceof LogicalError ? error : invalid(error.message, error);
}
