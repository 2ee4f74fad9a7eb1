/**
 * Rotates the passwords of static roles. The new password is stored before it is set, and becomes the role's after. If the
 * node dies in between, the leader sets the same password again.
 */
import { boundedWait, type EngineTransactions, type LogicalStorage, WAIT_LIMIT_MS } from "@strongroom/logical";
import { requireConnection } from "./connection-row.ts";
import type { Connections } from "./connections.ts";
import { credentialFor } from "./credentials.ts";
import { DatabaseError } from "./database-error.ts";
import { readStaticRole, type StaticRoleRow, type StaticRotation, writeStaticRole } from "./static-role-row.ts";

/** A request has ended by then, whatever the database does. */
const BUSY_MS = 2 * WAIT_LIMIT_MS;
/** A rotation that is still open by then probably has no request that will complete it. */
const ABANDONED_MS = 10_000;

/** The role with a rotation to `password`, or to the password of the rotation that is already under way. */
export function beginRotation(role: StaticRoleRow, password: string, nowMs: number): StaticRoleRow {
  return {
    ...role,
    rotation:
      role.rotation === undefined
        ? { password, creates: false, repeated: false }
        : { ...role.rotation, repeated: true },
    requests: role.busyUntilMs > nowMs ? role.requests + 1 : 1,
    busyUntilMs: nowMs + BUSY_MS,
  };
}

/**
 * Whether a rotation may begin now, or be joined. Two requests that set different passwords would leave open which of them
 * the database has.
 */
export function canRotate({ rotation, busyUntilMs }: StaticRoleRow, nowMs: number): boolean {
  return rotation !== undefined || busyUntilMs <= nowMs;
}

export function isAbandoned({ rotation, busyUntilMs }: StaticRoleRow, nowMs: number): boolean {
  return rotation !== undefined && nowMs >= busyUntilMs - BUSY_MS + ABANDONED_MS;
}

/** Sets the password of a rotation that is stored. Throws `DatabaseError`, and `LogicalError` for settings that cannot work. */
export async function completeRotation(
  context: EngineTransactions,
  {
    name,
    role,
    connections,
  }: { readonly name: string; readonly role: StaticRoleRow; readonly connections: Connections },
): Promise<void> {
  const { connection, username, statements, rotation } = role;
  if (rotation === undefined) return;
  try {
    const row = await context.read((storage) => requireConnection(storage, connection));
    const credential = credentialFor(role.credential, rotation.password);
    await connections.useCurrent(context, { name: connection, row }, (database) =>
      database.changeCredential({ username, credential }, statements, boundedWait(context.signal)),
    );
  } catch (error) {
    const uncertain = error instanceof DatabaseError && !error.unchanged;
    if (!uncertain) await context.write((storage) => cancel(storage, name, rotation));
    throw error;
  }
  await context.write((storage) => confirm(storage, { name, rotation, nowMs: context.nowMs() }));
}

function confirm(
  storage: LogicalStorage,
  { name, rotation, nowMs }: { readonly name: string; readonly rotation: StaticRotation; readonly nowMs: number },
): void {
  const role = readStaticRole(storage, name);
  if (role === undefined) return;
  const after = withoutRequest(role);
  const { password } = rotation;
  if (after.rotation?.password !== password) {
    // Another request has completed the rotation.
    writeStaticRole(storage, name, after);
    return;
  }
  const { rotation: _ended, ...settled } = after;
  writeStaticRole(storage, name, { ...settled, password, rotatedMs: nowMs, imported: false });
  storage.announce?.([{ name, kind: "put", operation: "rotate" }], nowMs);
}

/** The database has refused the password, so the old one is valid, unless another request may have set the new one. */
function cancel(storage: LogicalStorage, name: string, { password, creates }: StaticRotation): void {
  const role = readStaticRole(storage, name);
  if (role === undefined) return;
  const after = withoutRequest(role);
  if (role.rotation?.password !== password || role.rotation.repeated) {
    writeStaticRole(storage, name, after);
    return;
  }
  const { rotation: _ended, ...settled } = after;
  if (creates) storage.delete(`static-roles/${name}`);
  else writeStaticRole(storage, name, settled);
}

function withoutRequest(role: StaticRoleRow): StaticRoleRow {
  const requests = Math.max(0, role.requests - 1);
  return { ...role, requests, busyUntilMs: requests === 0 ? 0 : role.busyUntilMs };
}
