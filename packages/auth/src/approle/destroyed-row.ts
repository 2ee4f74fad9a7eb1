/**
 * The mark of a destroyed secret ID, whose tokens are no longer renewed. One that is used up or has expired gets none.
 */
import { JsonRow, type LogicalStorage, type RequestContext, type RowReader } from "@strongroom/logical";
import type { RoleRow } from "./role-row.ts";

export const DESTROYED_FOLDER = "destroyed/";
/** The default maximum TTL. Tokens may be from before the mount's was lowered. */
const KEPT_AT_LEAST_SECONDS = 32 * 86_400;

const ROW = new JsonRow<{ readonly keepUntilMs: number }>("the row of a destroyed secret ID", { version: 1 });

export function markDestroyed({ storage, mount, nowMs }: RequestContext, role: RoleRow, accessor: string): void {
  const keptSeconds = Math.max(KEPT_AT_LEAST_SECONDS, mount.config.maxLeaseTtlSeconds);
  ROW.write(storage, pathOf(role, accessor), { keepUntilMs: Math.floor(nowMs) + keptSeconds * 1000 });
}

/** Lets the logins with a secret ID be renewed that a move has brought again. */
export function unmarkDestroyed(storage: LogicalStorage, role: RoleRow, accessor: string): void {
  if (isDestroyed(storage, role, accessor)) storage.delete(pathOf(role, accessor));
}

export function isDestroyed(storage: Pick<LogicalStorage, "get">, role: RoleRow, accessor: string): boolean {
  return storage.get(pathOf(role, accessor)) !== undefined;
}

/** True if the tokens have expired that the mark at `path` stops. */
export function isMarkObsolete(storage: RowReader, path: string, nowMs: number): boolean {
  return nowMs >= (ROW.read(storage, path)?.keepUntilMs ?? Number.POSITIVE_INFINITY);
}

function pathOf({ number }: RoleRow, accessor: string): string {
  return `${DESTROYED_FOLDER}${number}.${accessor}`;
}
