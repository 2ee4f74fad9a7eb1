/** The leader's work without a request: rotations that are due, and those whose node has died. */
import { boundedWait, type EngineTransactions, type PeriodicWork } from "@strongroom/logical";
import { ACCOUNTS, type AccountRow, isBusy, readAccount } from "./account-row.ts";
import { asRoot } from "./root-session.ts";
import { rotate } from "./rotation.ts";

const EVERY_MS = 5000;
/** The time before a failed account is tried again. */
const RETRY_MS = 30_000;

export function periodicWork(): PeriodicWork {
  /** By the account's id, in log time. */
  const retryAtMs = new Map<string, number>();
  return { everyMs: EVERY_MS, run: (context) => rotateDue(context, retryAtMs) };
}

async function rotateDue(context: EngineTransactions, retryAtMs: Map<string, number>): Promise<void> {
  const nowMs = context.nowMs();
  const isDue = (account: AccountRow | undefined): boolean =>
    account?.pending === undefined ? (account?.dueMs ?? Infinity) <= nowMs : !isBusy(account, nowMs);
  for (const [id, atMs] of retryAtMs) if (atMs <= nowMs) retryAtMs.delete(id);
  const due = await context.read(async (storage) =>
    (await storage.list(ACCOUNTS)).filter((id) => !retryAtMs.has(id) && isDue(readAccount(storage, id))),
  );
  if (due.length === 0) return;
  // A directory that is down then costs one timeout, and no writes.
  await asRoot(context, boundedWait(context.signal), () => Promise.resolve());
  const failures: unknown[] = [];
  for (const id of due) {
    if (context.signal.aborted) break;
    await rotate(context, id, isDue).catch((error: unknown) => {
      retryAtMs.set(id, context.nowMs() + RETRY_MS);
      failures.push(error);
    });
  }
  if (failures.length > 0) throw failures[0];
}
