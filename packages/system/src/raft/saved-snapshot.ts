/** The time of the last snapshot that a client has saved, for a cluster that another system backs up (docs/formats/settings.md). */
import type { Barrier } from "@strongroom/barrier";
import { SYSTEM_SCOPE } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { JsonRow } from "@strongroom/logical";
import { asError } from "@strongroom/runtime";
import { runTransaction, type Transaction } from "@strongroom/storage";

type Dependencies = CoreServices["dependencies"];

const PATH = "core/saved-snapshot";
const ROW = new JsonRow<{ readonly savedMs: number }>("the time of the last saved snapshot", { version: 1 });
/** Snapshots within this time share one write. */
const PRECISION_MS = 3_600_000;
const WRITE_TIMEOUT_MS = 2_000;

export function lastSavedMs(tx: Transaction, barrier: Barrier): number | undefined {
  return ROW.read(barrier.view(tx, SYSTEM_SCOPE), PATH)?.savedMs;
}

/** Returns the same bytes, and notes the time if the client takes all of them. */
export function notingSave(dependencies: Dependencies, snapshot: AsyncIterable<Uint8Array>): AsyncIterable<Uint8Array> {
  // A generator that was never started would not pass on the `return` that releases the snapshot.
  const pieces = snapshot[Symbol.asyncIterator]();
  const next = async (): Promise<IteratorResult<Uint8Array>> => {
    const piece = await pieces.next();
    if (piece.done) await noteSave(dependencies);
    return piece;
  };
  const end = async (): Promise<IteratorResult<Uint8Array>> =>
    (await pieces.return?.()) ?? { done: true, value: undefined };
  return { [Symbol.asyncIterator]: () => ({ next, return: end }) };
}

/** Never rejects: a cluster that cannot write must still be saved. */
async function noteSave({ store, barrier, clock, logger }: Dependencies): Promise<void> {
  const note = (tx: Transaction): void => {
    const [nowMs, lastMs] = [Math.floor(store.logTimeMs()), lastSavedMs(tx, barrier)];
    if (lastMs === undefined || nowMs - lastMs >= PRECISION_MS)
      ROW.write(barrier.view(tx, SYSTEM_SCOPE), PATH, { savedMs: nowMs });
  };
  try {
    await runTransaction(store, note, { mode: "write", deadlineMs: clock.monotonicMs() + WRITE_TIMEOUT_MS });
  } catch (thrown) {
    logger.warn("a snapshot was saved, but its time could not be stored", { error: asError(thrown) });
  }
}
