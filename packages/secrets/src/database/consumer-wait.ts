/** Holds a scheduled rotation back until all holders of the role's password have the current user. */
import { isDeepStrictEqual } from "node:util";
import { type EngineTransactions, formatTimestamp, type JobContext } from "@strongroom/logical";
import { asError, type Verdict, verdictOf } from "@strongroom/runtime";
import { nextRotationMs, rotatedUser, STATIC_ROLES, type StaticRoleRow } from "./static-role-row.ts";

const CHECK_MS = { min: 1000, max: 30_000 } as const;
/** The wait ends this long before a window does. Otherwise a consumer could make the role skip every rotation. */
const WINDOW_MARGIN_S = 600;
/** A job may take a minute. */
const VERDICT_MS = 50_000;

/** Returns the time at which the due rotation should look again, or undefined if it may begin. */
export async function waitForConsumers(
  work: JobContext,
  name: string,
  role: StaticRoleRow,
): Promise<number | undefined> {
  const { waitSeconds, windowSeconds, alternate, rotation } = role;
  // An open rotation may have changed the password already.
  if (waitSeconds === undefined || alternate === undefined || rotation !== undefined) return undefined;
  const [nowMs, username] = [work.nowMs(), rotatedUser(role)];
  const dueMs = nextRotationMs(role, nowMs);
  const limitSeconds = windowSeconds === 0 ? waitSeconds : Math.min(waitSeconds, windowSeconds - WINDOW_MARGIN_S);
  const deadlineMs = dueMs + limitSeconds * 1000;
  // After the deadline the rotation depends on no report, however many a client has made.
  if (nowMs >= deadlineMs) {
    if (role.waitsFor !== undefined)
      work.warn(`static role ${name} has reached its deadline, and rotates: it ${role.waitsFor}`);
    await record(work, name, role, undefined);
    return undefined;
  }
  const verdict = await verdictWithin(work, name, Math.min(VERDICT_MS, deadlineMs - nowMs));
  const reasons = verdict.answer === "yes" ? "" : verdict.reasons.join("; ");
  const waitsFor = `waits until ${formatTimestamp(deadlineMs - (deadlineMs % 1000))} for the consumers of ${username}: ${reasons}`;
  await record(work, name, role, verdict.answer === "yes" ? undefined : waitsFor);
  if (verdict.answer === "yes") return undefined;
  if (role.waitsFor === undefined) work.warn(`static role ${name} ${waitsFor}`);
  return Math.min(deadlineMs, nowMs + Math.min(CHECK_MS.max, Math.max(CHECK_MS.min, (nowMs - dueMs) / 10)));
}

/** A search that fails or hangs is a doubt. It must not make the job pause beyond the deadline. */
async function verdictWithin(work: JobContext, name: string, limitMs: number): Promise<Verdict> {
  const doubt = (reason: string): Verdict => verdictOf({ doubts: [`they could not be checked: ${reason}`] });
  const late = Promise.withResolvers<Verdict>();
  const cancel = work.timers.after(Math.ceil(limitMs), () => late.resolve(doubt("the check took too long")));
  const checked = work.consumerVerdict?.(name).catch((error: unknown) => doubt(asError(error).message));
  return Promise.race([checked ?? doubt("no reports are kept here"), late.promise]).finally(cancel);
}

async function record(
  work: EngineTransactions,
  name: string,
  role: StaticRoleRow,
  waitsFor: string | undefined,
): Promise<void> {
  if (waitsFor === role.waitsFor) return;
  await work.write((storage) => {
    const now = STATIC_ROLES.read(storage, name);
    if (isDeepStrictEqual(now, role)) STATIC_ROLES.write(storage, name, { ...role, waitsFor });
  });
}
