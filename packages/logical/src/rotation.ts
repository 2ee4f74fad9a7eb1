/**
 * Replaces a password in another system without ever losing it. A node commits the new password as pending, which also claims
 * the row. Then it sets the password, and commits it as current. If the node dies in between, the claim lapses and the next
 * rotation sets the same password. The other system therefore never has a password that is not stored.
 */

import { boundedWait, WAIT_LIMIT_MS, type Wait } from "@strongroom/network";
import { LogicalError, sleep } from "@strongroom/runtime";
import type { EngineTransactions } from "./effect.ts";
import type { OutsideChange } from "./outside-change.ts";
import type { LogicalStorage } from "./storage.ts";

export interface RotationState {
  /** A password that the other system may have received. */
  readonly pending: string | undefined;
  /** Until this log time a node may still be sending a password, so no other one is sent. */
  readonly busyUntilMs: number;
}

/** One password: the row that stores it, and the system that checks it. */
export interface Rotatable<Row> {
  /** Set only if `hold` and `confirm` store `busyUntilMs` without a pending password: a claim can be taken over this early. */
  readonly takeoverMs?: number;
  read(storage: LogicalStorage): Row | undefined;
  stateOf(row: Row): RotationState;
  /** Stores the state, and keeps the current password. */
  hold(storage: LogicalStorage, row: Row, state: RotationState): void;
  /** Stores the password as the current one, with none pending. */
  confirm(storage: LogicalStorage, row: Row, done: { password: string; busyUntilMs: number; nowMs: number }): void;
  set(row: Row, password: string, wait: Wait): OutsideChange<void>;
  /**
   * Tries a login when the repetition of an interrupted rotation is refused. True completes the rotation, and false drops its
   * password. Without this hook or its answer, the rotation is repeated until `set` succeeds.
   */
  accepts?(row: Row, password: string, wait: Wait): Promise<boolean | undefined>;
  /** Finds out by logins whether only the password of `row` works although `set` has succeeded, as on a replica that lags. */
  isLate?(row: Row, password: string, wait: Wait): Promise<boolean>;
  /** Says which password clients get while it is unknown which one the other system keeps. */
  readonly meanwhile: Serving<Row> | "current";
}

interface Serving<Row> {
  /** Finds out by a login whether the pending password is in force. Undefined, like an error, leaves that open. */
  isInForce(row: Row, pending: string, wait: Wait): Promise<boolean | undefined>;
  /** Stores whether clients get the pending password. Both stay stored, because the other system may yet undo the change. */
  serve(storage: LogicalStorage, row: Row, choice: { isPending: boolean; nowMs: number }): void;
}

export interface RotationClaim<Row> {
  /** The row before the claim. A pending password in it is that of an interrupted rotation. */
  readonly row: Row;
  readonly password: string;
  readonly busyUntilMs: number;
}

export type RotationContext = Pick<EngineTransactions, "write" | "nowMs" | "timers"> & {
  readonly signal: AbortSignal | undefined;
  warn?(text: string): void;
};

/** By then the claiming node has closed its connection, and the other system has finished. */
const CLAIM_MS = WAIT_LIMIT_MS + 15_000;
/** A rotation waits this long for another one of the same password. */
const PATIENCE_MS = 12_000;
const POLL_MS = 50;
/** A trial is short, because clients still get the old password, which has usually ended. */
const LATE = { trials: 20, limitMs: 2000, pauseMs: 1000 };
/** Resolves when a rotation of this thread ends, so that those that wait for it need not wait for their next poll. */
let nextEnd = Promise.withResolvers<0>();

/** Returns the log time from which a rotation may begin, or continue an interrupted one. */
export function rotationFreeMs({ pending, busyUntilMs }: RotationState, takeoverMs: number = CLAIM_MS): number {
  return pending === undefined ? busyUntilMs : busyUntilMs - CLAIM_MS + takeoverMs;
}

/** Returns the error for a request that a rotation under way prevents. */
export function rotationBusyError(): LogicalError {
  return new LogicalError("overloaded", "the password is being rotated: try again in a minute", { fromState: true });
}

/** Claims and completes a rotation, if the claiming transaction finds it wanted. Throws `LogicalError`, and as `set`. */
export async function rotatePassword<Row>(
  context: RotationContext,
  target: Rotatable<Row>,
  {
    password,
    isWanted,
  }: { readonly password: string; readonly isWanted: (row: Row, storage: LogicalStorage) => boolean },
): Promise<void> {
  for (let waitedMs = 0; waitedMs < PATIENCE_MS && context.signal?.aborted !== true; ) {
    const ended = nextEnd.promise;
    const claim = await context.write((storage) => {
      const [row, nowMs] = [target.read(storage), context.nowMs()];
      if (row === undefined || !isWanted(row, storage)) return undefined;
      const isFree = rotationFreeMs(target.stateOf(row), target.takeoverMs) <= nowMs;
      return isFree ? claimRotation({ storage, nowMs }, target, { row, password }) : "busy";
    });
    if (claim !== "busy") return claim && completeRotation(context, target, claim).finally(wakeWaiting);
    const polled = new Promise<number>((resolve) => context.timers.after(POLL_MS, () => resolve(POLL_MS)));
    waitedMs += await Promise.race([ended, polled]);
  }
  throw rotationBusyError();
}

/** Stores the pending password. For the transaction that creates a row; all others use `rotatePassword`. */
export function claimRotation<Row>(
  { storage, nowMs }: { readonly storage: LogicalStorage; readonly nowMs: number },
  target: Pick<Rotatable<Row>, "stateOf" | "hold">,
  { row, password: wanted }: Omit<RotationClaim<Row>, "busyUntilMs">,
): RotationClaim<Row> {
  const [password, busyUntilMs] = [target.stateOf(row).pending ?? wanted, nowMs + CLAIM_MS];
  target.hold(storage, row, { pending: password, busyUntilMs });
  return { row, password, busyUntilMs };
}

/** Sets the password of a committed claim, and stores what is known of the outcome. Throws the error of `set`. */
export async function completeRotation<Row>(
  context: RotationContext,
  target: Rotatable<Row>,
  { row, password, busyUntilMs }: RotationClaim<Row>,
): Promise<void> {
  const wait = boundedWait(context.signal);
  const before = target.stateOf(row);
  const settle = (change: (storage: LogicalStorage, current: Row, takenUntilMs?: number) => void): Promise<void> =>
    context.write((storage) => {
      const current = target.read(storage);
      const state = current && target.stateOf(current);
      if (current === undefined || state?.pending !== password) return;
      change(storage, current, state.busyUntilMs === busyUntilMs ? undefined : state.busyUntilMs);
    });
  const outcome = await target.set(row, password, wait).outcome();
  if (outcome.kind !== "done") {
    const isRefused = outcome.kind === "not-done";
    // A system with a password history refuses the password that the interrupted rotation has set.
    const asks = isRefused && before.pending !== undefined;
    const isSet = asks ? await target.accepts?.(row, password, wait).catch(() => undefined) : undefined;
    if (isSet !== true) {
      const state = isSet === false ? { pending: undefined, busyUntilMs: 0 } : before;
      if (isRefused) await settle((storage, current, taken) => taken ?? target.hold(storage, current, state));
      const { meanwhile } = target;
      if (meanwhile !== "current" && (!isRefused || state.pending !== undefined)) {
        // The change may have used up its own time.
        const isPending = await meanwhile.isInForce(row, password, boundedWait(context.signal)).catch(() => undefined);
        if (isPending !== undefined)
          await settle((storage, current) => meanwhile.serve(storage, current, { isPending, nowMs: context.nowMs() }));
      }
      throw outcome.error;
    }
  }
  await outwait(context, wait, (trial) => target.isLate?.(row, password, trial));
  await settle((storage, current, taken) => {
    if (taken !== undefined && target.takeoverMs === undefined) return;
    target.confirm(storage, current, { password, busyUntilMs: taken ?? before.busyUntilMs, nowMs: context.nowMs() });
  });
}

/** Never throws: the other system has confirmed the password, and a repetition might drop it for a replica's refusal. */
async function outwait(
  context: RotationContext,
  { signal }: Wait,
  isLate: (wait: Wait) => Promise<boolean> | undefined,
) {
  for (let trials = 0; trials < LATE.trials && !signal.aborted; trials++) {
    if (!(await isLate(boundedWait(signal, LATE.limitMs))?.catch(() => false))) return;
    await sleep(context.timers, LATE.pauseMs, signal);
  }
  context.warn?.("the server has confirmed a new password, but does not accept it yet");
}

function wakeWaiting(): void {
  nextEnd.resolve(0);
  nextEnd = Promise.withResolvers();
}
