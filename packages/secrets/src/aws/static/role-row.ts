/** A stored static role: `static-roles/NAME`. It holds an access key of an existing IAM user, which the engine rotates. */
import { type LogicalStorage, NamedRows, type PrepareContext, type RowReader, refused } from "@strongroom/logical";

export interface StaticRoleRow {
  readonly username: string;
  /** The user's unique ID, so that a new user with the same name is left alone. "" until AWS was asked. */
  readonly userId: string;
  readonly periodSeconds: number;
  /** The time from which the period counts. */
  readonly sinceMs: number;
  /** The key that clients get. Absent until the first rotation, unless a client has given one. */
  readonly key?: (IssuedKey & { readonly secretKey: string }) | undefined;
  /** The key before it, which stays valid until the next rotation. */
  readonly previous?: IssuedKey | undefined;
  /** Another server manages the user's keys, so the engine neither creates nor deletes any. */
  readonly paused?: true | undefined;
  readonly claim?: KeyClaim | undefined;
}

interface IssuedKey {
  readonly accessKey: string;
  readonly issuedMs: number;
}

/** A change of the user's keys that has begun and not ended. */
export interface KeyClaim {
  /** The user's keys before the first attempt. Any other key was created by an attempt, and its secret is lost. */
  readonly knownKeys: readonly string[];
  /** Until this log time a node may still be calling AWS. */
  readonly busyUntilMs: number;
}

export const STATIC_ROLES: NamedRows<StaticRoleRow> = new NamedRows({
  folder: "static-roles/",
  noun: "static role",
  format: 1,
});

/** The role of each user, by the name in lower case, as IAM compares names. */
const USERS = new NamedRows<{ readonly role: string }>({ folder: "static-users/", noun: "user", format: 1 });

export function roleOfUser(storage: RowReader, username: string): string | undefined {
  return USERS.read(storage, username.toLowerCase())?.role;
}

/** Stores a new role. Throws `LogicalError` if the user has one: two roles would delete each other's keys. */
export function addRole(storage: LogicalStorage, name: string, role: StaticRoleRow): void {
  const owner = roleOfUser(storage, role.username);
  if (owner !== undefined) throw refused(`the static role "${owner}" already rotates the keys of ${role.username}`);
  USERS.write(storage, role.username.toLowerCase(), { role: name });
  STATIC_ROLES.write(storage, name, role);
}

export function removeRole(storage: LogicalStorage, name: string, { username }: StaticRoleRow): void {
  USERS.delete(storage, username.toLowerCase());
  STATIC_ROLES.delete(storage, name);
}

/** Returns the IDs of the valid keys that the role has handed out. */
export function issuedKeys({ key, previous }: StaticRoleRow): readonly string[] {
  return [key, previous].flatMap((each) => each?.accessKey ?? []);
}

/** Returns the log time of the next rotation; it may be in the past. */
export function rotationDueMs({ paused, claim, key, sinceMs, periodSeconds }: StaticRoleRow): number {
  if (paused) return Infinity;
  return claim?.busyUntilMs ?? (key === undefined ? sinceMs : sinceMs + periodSeconds * 1000);
}

/** Names the keys that stay valid if the mount is disabled. */
export async function keysLeftBehind(storage: PrepareContext["storage"], limit: number): Promise<readonly string[]> {
  const keys: string[] = [];
  for (const name of await storage.list(STATIC_ROLES.folder)) {
    if (keys.length > limit) break;
    await storage.pacer.step();
    const role = STATIC_ROLES.read(storage, name);
    if (role !== undefined && !role.paused)
      keys.push(...issuedKeys(role).map((id) => `access key ${id} of ${role.username}`));
  }
  return keys;
}
