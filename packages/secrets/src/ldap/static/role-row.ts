/** `static-role/NAME`: names an account, which has the password and its schedule. */
import { formatTimestamp, type JsonValue, type LogicalStorage, NamedRows } from "@strongroom/logical";
import type { AccountRow } from "../account-row.ts";

export const STATIC_ROLES: NamedRows<{ readonly accountId: string }> = new NamedRows({
  folder: "static-role/",
  noun: "role",
  format: 1,
  cached: true,
});

export function roleBody({
  dn,
  username,
  periodSeconds = 0,
  rotatedMs,
  paused,
}: AccountRow): Record<string, JsonValue> {
  const rotation = rotatedMs === undefined ? "0001-01-01T00:00:00Z" : formatTimestamp(rotatedMs);
  return { dn, last_vault_rotation: rotation, rotation_period: periodSeconds, username, ...(paused && { paused }) };
}

/** Returns the name of the static role that owns an account, if one does. */
export function staticRoleOf({ owner }: AccountRow): string | undefined {
  const { folder } = STATIC_ROLES;
  return owner.startsWith(folder) ? owner.slice(folder.length) : undefined;
}

/** Notifies watchers if the account belongs to a static role. */
export function announceRotation(storage: LogicalStorage, account: AccountRow, nowMs: number): void {
  const name = staticRoleOf(account);
  if (name !== undefined) storage.announce?.([{ name, kind: "put", operation: "rotate" }], nowMs);
}
