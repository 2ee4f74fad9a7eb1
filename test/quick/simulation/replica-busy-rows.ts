/**
 * Clients that all increment the same rows, and a watcher of their feed. A worker merges its waiting clients into one command
 * with the product's `SharedDraft`. The queue before it is asynchronous, and therefore not simulated.
 */
import { decodeAppliedIndex, REPLICA_STATE_KEY } from "@strongroom/cluster";
import { fromUtf8, present, utf8 } from "@strongroom/runtime";
import {
  type CommandDraft,
  compareRevisions,
  decodeRow,
  KEY_KIND,
  makeKey,
  type Revision,
  SharedDraft,
  type SnapshotReader,
  Transaction,
} from "@strongroom/storage";
import type { SimulatedTable } from "./replica-table.ts";
import type { ReplicaWorld } from "./replica-world.ts";
import { violated } from "./violation.ts";

/** With a second row, a command can lose at a guard that its first client does not have. */
const ROWS = ["busy", "busy", "busy", "side"];
/** More clients than a command has feed rows. */
const CROWD = 300;

interface Write {
  readonly row: string;
  /** The response to its client. */
  readonly count: number;
  /** The unique content of its feed row. */
  readonly event: string;
}

export class BusyRows {
  /** The writes of each command, by the name of the command's own row. */
  readonly #commands = new Map<string, readonly Write[]>();
  readonly #watched: string[] = [];
  #watchedIndex = 0;

  /** Returns a command of several clients that also writes the row `key`. Sometimes the watcher resumes at this node. */
  draw({ choices, tally }: ReplicaWorld, table: SimulatedTable, key: Uint8Array): CommandDraft {
    if (choices.chance(10)) this.#watch(table);
    const name = fromUtf8(key.subarray(1));
    const snapshot = table.snapshot(appliedIndexOf(table));
    const shared = new SharedDraft();
    const writes: Write[] = [];
    const clients = choices.chance(1) ? CROWD : choices.between(1, 6);
    for (let client = 0; client < clients; client++) {
      const tx = new Transaction(snapshot, { earlier: client === 0 ? undefined : shared.writes });
      const row = choices.pick(ROWS);
      const count = countOf(tx, row) + 1;
      const event = `${name}.${client}`;
      tx.put(keyOf(row), 1, utf8(String(count)));
      tx.append(1, utf8(event));
      if (client === 0) tx.put(key, 1, utf8(name));
      if (!shared.add(tx.draft())) {
        tally.mark("shared commit full");
        break;
      }
      writes.push({ row, count, event });
    }
    this.#commands.set(name, writes);
    return shared.draft();
  }

  /**
   * Replays the writes of the commands that took effect, one at a time. Each client has its command's outcome, which
   * `History` compares with the same `revisionOf`.
   */
  checkFinal({ tally }: ReplicaWorld, table: SimulatedTable, revisionOf: (row: string) => Revision | undefined): void {
    const applied = [...this.#commands]
      .flatMap(([name, writes]) => {
        const revision = revisionOf(name);
        return revision === undefined ? [] : [{ writes, revision }];
      })
      .sort((a, b) => compareRevisions(a.revision, b.revision));
    for (const { writes } of applied) if (writes.length > 1) tally.mark("shared commit applied");
    const serial = applied.flatMap(({ writes }) => writes);
    for (const row of new Set(ROWS)) {
      const writes = serial.filter((write) => write.row === row);
      const wrong = writes.find(({ count }, i) => count !== i + 1);
      if (wrong !== undefined) violated("shared commits are serial", `${wrong.event} set ${row} to ${wrong.count}`);
      const stored = countOf(table.snapshot(appliedIndexOf(table)), row);
      if (stored !== writes.length) violated("no update is lost", `${row} is ${stored} after ${writes.length} writes`);
    }
    this.#watch(table);
    for (let i = 0; i < Math.max(serial.length, this.#watched.length); i++) {
      const [seen, written] = [this.#watched[i], serial[i]?.event];
      if (seen !== written)
        violated("a watch shows each write once, in order", `it has ${seen} in place of ${written}`);
    }
  }

  /** Reads the feed from the last bookmark on, in the order of its keys. */
  #watch(table: SimulatedTable): void {
    const feed = [...table.rows()].filter(([id]) => id.charCodeAt(0) === KEY_KIND.feed);
    for (const [, bytes] of feed.sort(([a], [b]) => (a < b ? -1 : 1))) {
      const { revision, value } = decodeRow(bytes);
      if (revision.index > this.#watchedIndex) this.#watched.push(fromUtf8(value));
    }
    this.#watchedIndex = Math.max(this.#watchedIndex, appliedIndexOf(table));
  }
}

function appliedIndexOf(table: SimulatedTable): number {
  return decodeAppliedIndex(present(table.getSync(REPLICA_STATE_KEY), "a state that was applied to knows its index"));
}

function keyOf(row: string): Uint8Array {
  return makeKey(KEY_KIND.barrier, utf8(row));
}

function countOf(state: Pick<SnapshotReader, "get">, row: string): number {
  const stored = state.get(keyOf(row));
  return stored === undefined ? 0 : Number(fromUtf8(stored.value));
}
