/**
 * The transaction whose turn it is at a busy row runs the waiting ones after its own, and commits all in one command
 * (ADR 111). Those *passengers* get the command's outcome if it may have taken effect. Otherwise they keep their places.
 */
import { stillHolds } from "./apply.ts";
import type { CommandDraft, Guard, Verdict } from "./command.ts";
import type { Waiter } from "./conflict-queue.ts";
import { DiskFullError, NotCommittedError, UnavailableError } from "./errors.ts";
import type { Revision } from "./revision.ts";
import { SharedDraft } from "./shared-draft.ts";
import type { ReplicatedStore, SnapshotReader, WaitOptions } from "./store.ts";

/** These two bound the work that a conflict wastes, and the delay of the first transaction. */
const MAX_PASSENGERS = 64;
const GATHERING_MS = 250;

/** A transaction that another one may run and commit. */
export interface Passenger {
  readonly deadlineMs: number;
  /** The applied index of its first snapshot. A lower one may lack writes that were acknowledged before it arrived. */
  readonly age: number;
  /** False once it must wait for its own turn. */
  mayFollow: boolean;
  /** Set when a shared commit has ended it. */
  outcome?: { readonly revision: Revision } | { readonly error: unknown };
  /** Runs its body. Undefined if that fails, or has nothing to add to the command. */
  run(snapshot: SnapshotReader, earlier: SharedDraft["writes"]): Promise<CommandDraft | undefined>;
}

/** The earliest deadline ends the wait for a whole command, so it may cost no transaction more than half of its time. */
export function mayJoin({ mayFollow, deadlineMs }: Passenger, first: WaitOptions, nowMs: number): boolean {
  const share = (deadlineMs - nowMs) / (first.deadlineMs - nowMs);
  return mayFollow && share >= 0.7 && share <= 1.4;
}

interface Turn {
  readonly store: ReplicatedStore;
  readonly wait: WaitOptions;
  readonly waiting: Iterable<Waiter<Passenger>>;
  /** True if `draft` must wait for the claim of an older transaction. */
  isClaimed(draft: CommandDraft): boolean;
}

type Aboard = Waiter<Passenger> & { readonly draft: CommandDraft };

/** Works like `ReplicatedStore.commit`: a conflict names a guard of `own`. */
export async function commitShared(own: CommandDraft, turn: Turn): Promise<Verdict> {
  const { store, wait } = turn;
  const shared = new SharedDraft();
  shared.add(own);
  const aboard = await gather(shared, turn);
  if (aboard.length === 0) return store.commit(own, wait);
  const draft = shared.draft();
  const deadlineMs = Math.min(wait.deadlineMs, ...aboard.map(({ owner }) => owner.deadlineMs));
  let lost: Guard | undefined;
  try {
    // No client's abort may end the wait for the others.
    const verdict = await store.commit(draft, { deadlineMs });
    if (verdict.outcome === "applied") {
      for (const { owner } of aboard) owner.outcome = verdict;
      return verdict;
    }
    lost = verdict.outcome === "conflict" ? draft.guards[verdict.guard] : undefined;
    if (lost && own.guards.includes(lost)) return { outcome: "conflict", guard: own.guards.indexOf(lost) };
  } catch (error) {
    const wroteNothing = [NotCommittedError, UnavailableError, DiskFullError].some((kind) => error instanceof kind);
    if (!wroteNothing) {
      for (const { owner } of aboard) owner.outcome = { error };
      throw error;
    }
    if (store.clock.monotonicMs() >= wait.deadlineMs)
      throw new NotCommittedError("the write was not committed before its deadline; try again");
  } finally {
    for (const waiter of aboard) {
      if (waiter.owner.outcome === undefined) waiter.resume();
      else waiter.dismiss();
    }
  }
  // A passenger may have caused the failure, so the suspects wait for their own turns.
  for (const each of aboard) if (lost === undefined || each.draft.guards.includes(lost)) each.owner.mayFollow = false;
  return store.commit(own, wait);
}

/** Adds waiting transactions to `shared`, and returns them. They are held. */
async function gather(shared: SharedDraft, turn: Turn): Promise<Aboard[]> {
  const { clock, timers } = turn.store;
  const startMs = clock.monotonicMs();
  const gatheringMs = Math.min(GATHERING_MS, (turn.wait.deadlineMs - startMs) / 4);
  const aboard: Aboard[] = [];
  const snapshot = turn.store.localSnapshot();
  const stalled = Promise.withResolvers<"stalled">();
  const cancel = timers.after(Math.max(0, 2 * gatheringMs), () => stalled.resolve("stalled"));
  try {
    if (!shared.draft().guards.every((guard) => stillHolds(snapshot, guard))) return [];
    for (const waiter of turn.waiting) {
      const isLate = clock.monotonicMs() - startMs >= gatheringMs;
      if (shared.isClosed || aboard.length === MAX_PASSENGERS || isLate) break;
      const { owner } = waiter;
      if (owner.age > snapshot.appliedIndex || !mayJoin(owner, turn.wait, startMs)) continue;
      waiter.hold();
      const draft = await Promise.race([owner.run(snapshot, shared.writes), stalled.promise]);
      owner.mayFollow = typeof draft === "object";
      // A body cannot be stopped. If it kept its place, the line would wait for it at its turn.
      if (draft === "stalled") waiter.dismiss();
      else if (draft === undefined || turn.isClaimed(draft) || !shared.add(draft)) waiter.resume();
      else {
        aboard.push({ ...waiter, draft });
        continue;
      }
      if (draft !== undefined) break;
    }
    return aboard;
  } catch (error) {
    for (const waiter of turn.waiting) waiter.resume();
    throw error;
  } finally {
    cancel();
    snapshot.release();
  }
}
