/** Applies entries to a table without a replica and without keys, through the ordinary state machine. */
import { type Entry, MemoryLogStorage, type NodeId, RawNode } from "@strongroom/raft";
import type { Table } from "@strongroom/storage";
import { sealedAuthenticator } from "../state/authenticator.ts";
import { StateMachine } from "../state/state-machine.ts";
import type { ApplyContext } from "../state/types.ts";

/** Small enough that a server's thread serves its requests in between. */
const BATCH_BYTES = 256 * 1024;
const TICKS = { electionTicks: 10, heartbeatTicks: 1, maxInflightMessages: 1 };

export class OfflineState {
  readonly machine: StateMachine;
  readonly #table: Pick<Table, "write">;
  readonly #context: ApplyContext;
  #writing: Promise<void> = Promise.resolve();

  /** `nodeId` is that of any node. Throws like `StateMachine.open`. */
  constructor(table: Pick<Table, "getSync" | "write">, nodeId: NodeId) {
    this.#table = table;
    this.machine = StateMachine.open(table, { authenticator: sealedAuthenticator });
    this.#context = configurations(nodeId, this.machine);
  }

  /** Applies entries that follow the state. The table has them after `written`. Throws like `StateMachine.apply`. */
  async apply(entries: readonly Entry[]): Promise<void> {
    for (let at = 0; at < entries.length; ) {
      // The table writes the previous batch meanwhile.
      const { consumed, writes } = this.machine.apply(batchAt(entries, at), this.#context);
      await this.#writing;
      this.#writing = this.#table.write(writes).then(() => this.machine.written());
      // The next batch or `written` reports a failure.
      this.#writing.catch(() => {});
      at += consumed;
    }
  }

  /** Resolves when the table has all applied entries. */
  written(): Promise<void> {
    return this.#writing;
  }
}

function batchAt(entries: readonly Entry[], start: number): readonly Entry[] {
  let end = start;
  for (let bytes = 0; end < entries.length && bytes < BATCH_BYTES; end++) bytes += (entries[end] as Entry).data.length;
  return entries.slice(start, end);
}

/** Tracks the configuration, which decides whether a membership change takes effect. */
function configurations(id: NodeId, state: StateMachine): ApplyContext {
  const storage = new MemoryLogStorage();
  const metadata = { index: state.appliedIndex, term: state.appliedTerm, confState: state.confState };
  storage.applySnapshot({ metadata, data: new Uint8Array(0) });
  return new RawNode({ id, storage, random: { below: () => 0 }, applied: state.appliedIndex, ...TICKS });
}
