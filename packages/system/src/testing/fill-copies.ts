/** Stores thousands of copies of an engine's row, many per command, for benchmarks that need a full mount. */
import type { Barrier } from "@strongroom/barrier";
import { scopeOf } from "@strongroom/core/common";
import { present } from "@strongroom/runtime";
import { type ReplicatedStore, runTransaction, type Transaction } from "@strongroom/storage";

export interface CopyOptions {
  readonly mountUuid: string;
  /** The path of the row below the mount. */
  readonly source: string;
  readonly count: number;
}

const ROWS_PER_COMMAND = 1000;
const COMMAND_DEADLINE_MS = 120_000;

export async function fillCopies(
  { store, barrier }: { readonly store: ReplicatedStore; readonly barrier: Barrier },
  { mountUuid, source, count }: CopyOptions,
  newPath: (number: number) => string,
): Promise<void> {
  for (let left = count; left > 0; left -= ROWS_PER_COMMAND) {
    const body = (tx: Transaction): void => {
      const rows = barrier.view(tx, scopeOf({ uuid: mountUuid }));
      const value = present(rows.get(source), "the row to copy exists");
      for (let i = Math.min(left, ROWS_PER_COMMAND); i > 0; i--) rows.put(newPath(left - i), value, { isNew: true });
    };
    await runTransaction(store, body, { mode: "write", deadlineMs: store.clock.monotonicMs() + COMMAND_DEADLINE_MS });
  }
}
