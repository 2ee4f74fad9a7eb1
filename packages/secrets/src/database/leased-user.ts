/** The lease of a database user: what it stores, and how it is renewed and revoked. */
import {
  boundedWait,
  type EngineTransactions,
  type HeldLease,
  type Internal,
  type LeaseGrant,
  LogicalError,
  type PrepareContext,
  type RequestContext,
} from "@strongroom/logical";
import { requireConnection } from "./connection-row.ts";
import type { Connections } from "./connections.ts";
import { type RoleRow, readRole } from "./role-row.ts";

/** The user is still there when the lease is revoked, and shortly after the client has stopped using it. */
const GRACE_MS = 5000;

interface LeasedUser {
  readonly role: string;
  readonly username: string;
  readonly connection: string;
  /** The role's statements when the lease was made. They count if the role was deleted or moved to another connection. */
  readonly revocation: readonly string[];
  readonly renewal: readonly string[];
}

export function grantOf(role: RoleRow, { role: name, username }: Pick<LeasedUser, "role" | "username">): LeaseGrant {
  const user: LeasedUser = {
    role: name,
    username,
    connection: role.connection,
    revocation: role.revocation,
    renewal: role.renewal,
  };
  return {
    ttlSeconds: role.defaultTtlSeconds,
    maxTtlSeconds: role.maxTtlSeconds,
    // A certificate has a fixed end. Clients request the next one in time if its lease cannot be renewed.
    renewable: role.credential.type !== "client_certificate",
    internal: { ...user },
  };
}

/** `{{expiration}}` for a lease. */
export function expiryInDatabase(expireTimeMs: number): number {
  return expireTimeMs + GRACE_MS;
}

/** Throws `LogicalError` if the role was deleted. */
export function renewGrant({ storage }: RequestContext, lease: HeldLease): LeaseGrant {
  const { role: name, username, connection } = userOf(lease.internal);
  const role = readRole(storage, name);
  if (role === undefined) {
    throw new LogicalError(
      "invalid_request",
      `the role ${JSON.stringify(name)} was deleted: its users cannot be renewed`,
      {
        fromState: true,
      },
    );
  }
  // The role may have moved to another connection, but its users have not.
  return role.connection === connection
    ? grantOf(role, { role: name, username })
    : { ...grantOf(role, { role: name, username }), internal: lease.internal };
}

export async function extendUser(
  context: EngineTransactions,
  lease: HeldLease,
  connections: Connections,
): Promise<void> {
  const { username, connection, renewal } = userOf(lease.internal);
  const row = await context.read((storage) => requireConnection(storage, connection));
  const user = { username, expiresAtMs: expiryInDatabase(lease.expireTimeMs) };
  await connections.useCurrent(context, { name: connection, row }, (database) =>
    database.renewUser(user, renewal, boundedWait(context.signal)),
  );
}

export async function revokeUser(context: PrepareContext, lease: HeldLease, connections: Connections): Promise<void> {
  const { entropy, storage, signal } = context;
  const { role, username, connection, revocation } = userOf(lease.internal);
  const row = requireConnection(storage, connection);
  const current = readRole(storage, role);
  const statements = current?.connection === connection ? current.revocation : revocation;
  await connections.use({ entropy, name: connection, row }, (database) =>
    database.dropUser({ username }, statements, boundedWait(signal)),
  );
}

function userOf(internal: Internal): LeasedUser {
  return internal as unknown as LeasedUser;
}
