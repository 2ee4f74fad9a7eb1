/** Holds a scheduled rotation back while consumers still report the user whose password it would change. */
import { isDeepStrictEqual } from "node:util";
import { type EngineTransactions, formatTimestamp, reportsAbout, stateOfReport } from "@strongroom/logical";
import { rotatedUser } from "./alternate-user.ts";
import { nextRotationMs, STATIC_ROLES, type StaticRoleRow } from "./static-role-row.ts";

const CHECK_MS = { min: 1000, max: 30_000 } as const;
/** The wait ends this long before a window does. Otherwise a consumer could make the role skip every rotation. */
const WINDOW_MARGIN_S = 600;
const NAMES_SHOWN = 5;

/** Returns the time at which the due rotation should look again, or undefined if it may begin. */
export async function waitForConsumers(
  work: EngineTransactions,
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
  // A consumer that has fallen silent may still use the password.
  const holders = (await reportsAbout(work, name))
    .map(([, report]) => report)
    .filter((report) => report.held.username === username && !report.stopped && stateOfReport(report, nowMs))
    .map(({ host, instance, identity }) => `${host}/${instance} (${identity})`)
    .sort();
  const more = holders.length > NAMES_SHOWN ? ` and ${holders.length - NAMES_SHOWN} more` : "";
  const names = holders.slice(0, NAMES_SHOWN).join(", ") + more;
  const waitsFor = `waits until ${formatTimestamp(deadlineMs - (deadlineMs % 1000))} for the consumers of ${username}: ${names}`;
  await record(work, name, role, holders.length === 0 ? undefined : waitsFor);
  if (holders.length === 0) return undefined;
  if (role.waitsFor === undefined) work.warn(`static role ${name} ${waitsFor}`);
  return Math.min(deadlineMs, nowMs + Math.min(CHECK_MS.max, Math.max(CHECK_MS.min, (nowMs - dueMs) / 10)));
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
