/**
 * The optimistic loop around a transaction. A commit proves its own freshness, because its guards were checked where it
 * was applied. Any response without a commit (a read, a refusal, nothing to change) must come from a state at or above
 * a ReadIndex requested after the request arrived; otherwise the body runs again. So the body may run several times:
 * effects outside the transaction (a key derivation, a call to another system) must happen before it.
 */
import { present } from "@strongroom/runtime";
import { stillHolds } from "./apply.ts";
import type { CommandDraft, Guard, Verdict } from "./command.ts";
import { Contention } from "./contention.ts";
import { CommandRejectedError } from "./errors.ts";
import type { TransactionPacer } from "./pacer.ts";
import { ReadSet } from "./read-set.ts";
import type { Revision } from "./revision.ts";
import type { Passenger } from "./shared-commit.ts";
import type { LeasedState, ReplicatedStore, SnapshotReader, WaitOptions } from "./store.ts";
import { Transaction, type TransactionKind } from "./transaction.ts";

/** A body that takes this long would hold up the others in a shared commit. */
const SLOW_RUN_MS = 1000;

type Body<T> = (transaction: Transaction) => Promise<T> | T;

export interface TransactionOptions extends WaitOptions {
  /** `read`: the body writes nothing and runs once, unless `byReadSet`. `write`: it may write and may run again. */
  readonly mode: "read" | "write";
  /**
   * If true, a transaction of the mode `write` starts on a state at or above a new ReadIndex, as a read does. A body
   * needs this if its response depends on more than its guards prove, such as a LIST.
   */
  readonly fresh?: boolean;
  /**
   * If true, a transaction of the mode `read` on a node with a read lease waits only for writes to the rows that it uses.
   * Its body may then be interrupted at any read and run again, and must use no state of the node besides the transaction.
   */
  readonly byReadSet?: boolean;
  /**
   * If true, a write to a busy row may share a command, and so its revision, with others. Its body must not wait for
   * another transaction, and its caches must respect `Transaction.seesUncommitted`.
   */
  readonly sharesCommit?: boolean;
  /**
   * The `readIndex` of an earlier transaction of the same request. A state that has reached it is fresh, so a transaction of the
   * mode `write` that stores nothing needs no further ReadIndex.
   */
  readonly readIndex?: number | undefined;
  /** The pacer of the request or job. Each run of the body first gives way to other work. */
  readonly pacer?: TransactionPacer;
}

export interface TransactionResult<T> {
  readonly result: T;
  /** The revision of the commit. Absent if nothing was written. */
  readonly revision?: Revision;
  /** A state from this index on has every write that was acknowledged before the request. Absent after a commit, and `byReadSet`. */
  readonly readIndex?: number;
}

/**
 * Runs `body` and commits its writes. Errors of `body` are rethrown and nothing is written; an error whose `fromState`
 * is true counts as a response and is only thrown from a state that is new enough. Also throws `NotCommittedError`,
 * `OutcomeUnknownError`, `UnavailableError`, `TooLargeError`, `CommandRejectedError`, `LeadershipLostError` (the
 * transaction was bound to an earlier Raft term), or the signal's reason.
 */
export async function runTransaction<T>(
  store: ReplicatedStore,
  body: Body<T>,
  options: TransactionOptions,
): Promise<TransactionResult<T>> {
  options.signal?.throwIfAborted();
  if (options.mode === "write") return runWrite(store, body, options);
  const leased = options.byReadSet === true ? store.leasedState?.(options) : undefined;
  if (leased !== undefined) return { result: await runLeased(leased, body, options.pacer) };
  const answer = await runOnce(await store.linearizableSnapshot(options), body, {
    readOnly: true,
    pacer: options.pacer,
  });
  return { result: answer.give(), readIndex: answer.appliedIndex };
}

/** Runs a `body` that only reads on a snapshot of the caller, who has proven it fresh and still releases it. */
export async function readSnapshot<T>(snapshot: SnapshotReader, body: Body<T>, pacer?: TransactionPacer): Promise<T> {
  snapshot.retain();
  return (await runOnce(snapshot, body, { readOnly: true, pacer })).give();
}

/** The outcome of one run of the body. */
interface Answer<T> {
  readonly appliedIndex: number;
  /** Absent if there is nothing to commit. */
  readonly draft?: CommandDraft;
  readonly isAbandoned?: boolean;
  /** Returns the body's result or throws its error. */
  give(): T;
}

/** A snapshot to run on, and whether a response from it may be returned as it is. */
interface View {
  readonly snapshot: SnapshotReader;
  readonly linearizable: boolean;
}

/** Runs on the local state, and again after each pending write that it meets. */
async function runLeased<T>(leased: LeasedState, body: Body<T>, pacer: TransactionPacer | undefined): Promise<T> {
  const { pending } = leased;
  let { snapshot } = leased;
  for (let awaitedIndex = 0; ; ) {
    const { appliedIndex } = snapshot;
    const isLinearizable = appliedIndex >= pending.bound || appliedIndex < awaitedIndex;
    if (isLinearizable) return (await runOnce(snapshot, body, { readOnly: true, pacer })).give();
    const readSet = new ReadSet(pending, appliedIndex);
    // The body may have caught the read set's error, and returned or thrown something else.
    try {
      const answer = await runOnce(snapshot, body, { readOnly: true, pacer, readSet });
      if (readSet.neededIndex === 0) return answer.give();
    } catch (error) {
      if (readSet.neededIndex === 0) throw error;
    }
    awaitedIndex = readSet.neededIndex;
    snapshot = await leased.stateAt(awaitedIndex);
  }
}

async function runWrite<T>(
  store: ReplicatedStore,
  body: Body<T>,
  options: TransactionOptions,
): Promise<TransactionResult<T>> {
  const known = store.whenTimeKnown(options);
  if (known !== undefined) await known;
  let view = options.fresh === true ? await linearizableView(store, options) : localView(store, options.readIndex);
  const { deadlineMs, pacer } = options;
  let sharedRun: Promise<Answer<T> | undefined> | undefined;
  const self: Passenger = {
    deadlineMs,
    age: view.snapshot.appliedIndex,
    mayFollow: options.sharesCommit === true,
    async run(snapshot, earlier) {
      snapshot.retain();
      // A refusal may follow from writes that never commit. The transaction gets its own in its turn.
      sharedRun = runOnce(snapshot, body, { contended: true, pacer, earlier }).catch(() => undefined);
      return (await sharedRun)?.draft;
    },
  };
  const contention = new Contention(store, self, options);
  try {
    for (;;) {
      const startMs = store.clock.monotonicMs();
      const answer = await runOnce(view.snapshot, body, { contended: contention.hasLost, pacer });
      const { draft } = answer;
      if (draft === undefined) {
        if (answer.isAbandoned === true) return { result: answer.give() };
        const newer = view.linearizable ? undefined : await newerState(store, answer.appliedIndex, options);
        if (newer === undefined) return { result: answer.give(), readIndex: answer.appliedIndex };
        view = newer;
        continue;
      }
      if (store.clock.monotonicMs() - startMs >= SLOW_RUN_MS) self.mayFollow = false;
      let lost: Guard | undefined;
      let turn = contention.turnFor(draft);
      if (turn === undefined) {
        const verdict = await contention.commit(draft);
        if (verdict.outcome === "applied") {
          contention.end(verdict.revision.index);
          return resultOf(answer, verdict);
        }
        lost = lostGuard(draft, verdict);
        turn = contention.lost(lost, draft, store.clock.monotonicMs() - startMs);
      }
      // A stalled passenger leaves the line while its body still runs. That run ends before the next one, or an error.
      // oxlint-disable-next-line typescript/no-misused-promises -- `finally` does await its callback
      await turn.finally(() => sharedRun);
      const shared = await sharedRun;
      if (self.outcome !== undefined) return resultOf(present(shared, "a passenger has run"), self.outcome);
      options.signal?.throwIfAborted();
      view = await viewAfterConflict(store, lost, Math.max(contention.writtenIndex, self.age), options);
    }
  } finally {
    contention.end();
  }
}

function resultOf<T>(answer: Answer<T>, outcome: NonNullable<Passenger["outcome"]>): TransactionResult<T> {
  if ("error" in outcome) throw outcome.error;
  return { result: answer.give(), revision: outcome.revision };
}

function lostGuard({ guards }: CommandDraft, verdict: Exclude<Verdict, { outcome: "applied" }>): Guard {
  if (verdict.outcome === "rejected")
    throw new CommandRejectedError(`the cluster refused the write: ${verdict.reason}`);
  return present(guards[verdict.guard], "a conflict names a guard of the draft");
}

function localView(store: ReplicatedStore, readIndex: number | undefined): View {
  const snapshot = store.localSnapshot();
  return { snapshot, linearizable: readIndex !== undefined && snapshot.appliedIndex >= readIndex };
}

async function linearizableView(store: ReplicatedStore, options: WaitOptions): Promise<View> {
  return { snapshot: await store.linearizableSnapshot(options), linearizable: true };
}

/** Runs the body on `snapshot` and releases it in any case. Throws errors that do not depend on the state. */
async function runOnce<T>(snapshot: SnapshotReader, body: Body<T>, kind: TransactionKind): Promise<Answer<T>> {
  const { appliedIndex } = snapshot;
  const transaction = new Transaction(snapshot, kind);
  try {
    const turn = kind.pacer?.giveWay();
    if (turn !== undefined) await turn;
    const result = await body(transaction);
    const give = (): T => result;
    if (transaction.dirty && !transaction.mustRunFirst) return { appliedIndex, draft: transaction.draft(), give };
    return { appliedIndex, isAbandoned: transaction.isAbandoned, give };
  } catch (error) {
    if (!isFromState(error)) throw error;
    return {
      appliedIndex,
      give: () => {
        throw error;
      },
    };
  } finally {
    try {
      const closing = transaction.end();
      if (closing !== undefined) await closing;
    } finally {
      snapshot.release();
    }
  }
}

/** The state at a new ReadIndex, unless `appliedIndex` had already reached it. */
async function newerState(
  store: ReplicatedStore,
  appliedIndex: number,
  options: WaitOptions,
): Promise<View | undefined> {
  const snapshot = await store.linearizableSnapshot(options);
  if (snapshot.appliedIndex > appliedIndex) return { snapshot, linearizable: true };
  snapshot.release();
  return undefined;
}

/**
 * A state that includes the winner's write and `leastIndex`: the local one if it already does, which saves the ReadIndex, else a
 * linearizable one.
 */
async function viewAfterConflict(
  store: ReplicatedStore,
  lost: Guard | undefined,
  leastIndex: number,
  options: WaitOptions,
): Promise<View> {
  const snapshot = store.localSnapshot();
  let shows = false;
  try {
    shows = snapshot.appliedIndex >= leastIndex && (lost === undefined || !stillHolds(snapshot, lost));
  } finally {
    if (!shows) snapshot.release();
  }
  if (shows) return { snapshot, linearizable: false };
  return linearizableView(store, options);
}

function isFromState(error: unknown): boolean {
  return error instanceof Error && "fromState" in error && error.fromState === true;
}
