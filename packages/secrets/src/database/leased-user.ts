/** The lease of a database user: what it stores, and how it is renewed and revoked. */

import {
  aheadMs,
  boundedWait,
  type EngineTransactions,
  type HeldLease,
  type ImportedLeaseHooks,
  type LeaseGrant,
  type RequestContext,
  type RevokeContext,
  refused,
  timesOf,
} from "@strongroom/logical";
import type { PresentMs } from "@strongroom/runtime";
import { RETIRED } from "./connection-account.ts";
import { requireConnection } from "./connection-row.ts";
import type { Connections } from "./connections.ts";
import { driverOf } from "./drivers/index.ts";
import { ROLES, type RoleRow } from "./role-row.ts";

/** The user is still there when the lease is revoked, and shortly after the client has stopped using it. */
const GRACE_MS = 5000;
/** For this long a failure to drop an unconfirmed user counts as an outage. */
const UNCONFIRMED_TRIALS_MS = 120_000;

type LeasedUser = {
  readonly role: string;
  readonly username: string;
  readonly connection: string;
  /** Names the server that the connection led to. A stored lease may lack it. */
  readonly server?: string;
  /** The database that has the user, if the driver names one. */
  readonly database?: string;
  /** Set until a plugin has reported the user's creation. A plugin may fail to drop a user that does not exist. */
  readonly isUnconfirmed?: true;
  /** The role's statements when the lease was made. They count if the role was deleted or moved to another connection. */
  readonly revocation: readonly string[];
  readonly renewal: readonly string[];
};

export function grantOf(
  role: RoleRow,
  identity: Pick<LeasedUser, "role" | "username" | "server" | "database" | "isUnconfirmed">,
): LeaseGrant {
  const { connection, revocation, renewal } = role;
  return {
    ttlSeconds: role.defaultTtlSeconds,
    maxTtlSeconds: role.maxTtlSeconds,
    // A certificate has a fixed end. Clients request the next one in time if its lease cannot be renewed.
    renewable: role.credential.type !== "client_certificate",
    internal: { ...identity, connection, revocation, renewal } satisfies LeasedUser,
  };
}

/** Vault's lease has the role's connection and statements too, unless an old Vault has made it. */
export const MOVED_USERS: ImportedLeaseHooks = {
  add({ storage }, { data }): LeasedUser {
    const name = data.required("role");
    const stored = ROLES.read(storage, name);
    const connection = data.text("db_name") || (stored?.connection ?? data.required("db_name"));
    const driver = driverOf(requireConnection(storage, connection));
    const role = stored?.connection === connection ? stored : undefined;
    return {
      role: name,
      username: data.required("username"),
      connection,
      ...(role && driver.databaseOf && { database: driver.databaseOf(role.creation) }),
      revocation: role?.revocation ?? data.texts("revocation_statements"),
      renewal: role?.renewal ?? [],
    };
  },
};

/** `{{expiration}}` for a lease. */
export function expiryInDatabase(work: EngineTransactions, { expireTimeMs }: HeldLease): PresentMs {
  return expireTimeMs - aheadMs(timesOf(work)) + GRACE_MS;
}

/**
 * Returns the grant for the renewal of a user's lease. Throws `LogicalError` if the role or the connection was deleted.
 */
export function renewGrant({ storage }: RequestContext, lease: HeldLease): LeaseGrant {
  const user = lease.internal as LeasedUser;
  const { role: name, connection } = user;
  const role = ROLES.read(storage, name);
  if (role === undefined) {
    throw refused(`the role ${JSON.stringify(name)} was deleted: its users cannot be renewed`);
  }
  requireConnection(storage, connection);
  // The role may have moved to another connection, but its users have not.
  return role.connection === connection ? grantOf(role, user) : { ...grantOf(role, user), internal: lease.internal };
}

/** Returns the name of the lease's connection. */
export function connectionOf({ internal }: Pick<HeldLease, "internal">): string {
  return (internal as LeasedUser).connection;
}

export function usernameOf({ internal }: Pick<HeldLease, "internal">): string {
  return (internal as LeasedUser).username;
}

export async function extendUser(
  context: EngineTransactions,
  lease: HeldLease,
  connections: Connections,
): Promise<void> {
  const { username, connection, renewal } = lease.internal as LeasedUser;
  const row = await context.read((storage) => requireConnection(storage, connection));
  const user = { username, expiresAtMs: expiryInDatabase(context, lease) };
  await connections
    .changeCurrent(context, { name: connection, row }, (database) =>
      database.renewUser(user, renewal, boundedWait(context.signal)),
    )
    .orRepeated();
}

export async function revokeUser(context: RevokeContext, lease: HeldLease, connections: Connections): Promise<void> {
  const { storage, signal } = context;
  const { role, username, database: home, connection, revocation, isUnconfirmed } = lease.internal as LeasedUser;
  const mayBeMissing = isUnconfirmed === true && context.nowMs >= lease.issueTimeMs + UNCONFIRMED_TRIALS_MS;
  const current = ROLES.read(storage, role);
  const statements = current?.connection === connection ? current.revocation : revocation;
  const warn = (text: string): void => context.warn(text);
  const hasSettings = await RETIRED.revoke(storage, lease, (row, isCurrent) =>
    connections
      .change(context, { name: connection, row, isRetired: !isCurrent }, (database) =>
        database.dropUser({ username, database: home, mayBeMissing }, statements, { ...boundedWait(signal), warn }),
      )
      .orRepeated(),
  );
  if (!hasSettings) requireConnection(storage, connection);
}
