/** Rotates the passwords of static roles, on request and when they are due. */
import {
  boundedWait,
  type EngineTransactions,
  type JobKind,
  type Rotatable,
  rotatePassword,
  rotationFreeMs,
} from "@strongroom/logical";
import { rotatedUser } from "./alternate-user.ts";
import { requireConnection } from "./connection-row.ts";
import type { Connections } from "./connections.ts";
import { credentialFor, newSecretLater } from "./credentials.ts";
import { isUncertain } from "./database-error.ts";
import { nextRotationMs, STATIC_ROLES, STATIC_ROW, type StaticRoleRow, staticRow } from "./static-role-row.ts";

interface Parts {
  readonly name: string;
  readonly connections: Connections;
  readonly warn: (text: string) => void;
}

export function staticPassword(
  context: EngineTransactions,
  { name, connections, warn }: Parts,
): Rotatable<StaticRoleRow> {
  return {
    ...staticRow(name),
    isUncertain,
    set: async (role, password, wait) => {
      const { connection, statements, credential } = role;
      const row = await context.read((storage) => requireConnection(storage, connection));
      const user = { username: rotatedUser(role), credential: credentialFor(credential, password) };
      await connections.useCurrent(context, { name: connection, row }, (database) =>
        database.changeCredential(user, statements, { ...wait, warn }),
      );
    },
  };
}

/** Rotates the password that `role` has. A rotation that another request completes meanwhile counts. */
export async function rotateStatic(context: EngineTransactions, role: StaticRoleRow, parts: Parts): Promise<void> {
  const row = await context.read((storage) => requireConnection(storage, role.connection));
  const password = await newSecretLater(context, row, role.credential);
  const isWanted = (now: StaticRoleRow): boolean =>
    now.paused !== true && now.password === role.password && now.credential.type === role.credential.type;
  await rotatePassword(context, staticPassword(context, parts), { password, isWanted });
}

export function staticRoleJob(connections: Connections): JobKind {
  const dueMs = (role: StaticRoleRow, nowMs: number): number =>
    Math.max(
      rotationFreeMs(STATIC_ROW.stateOf(role), STATIC_ROW.takeoverMs),
      role.rotation ? 0 : nextRotationMs(role, nowMs),
    );
  return {
    rows: STATIC_ROLES.folder,
    subject: (_storage, name) => ({ paths: [`static-roles/${name}`, `static-creds/${name}`] }),
    plan: (storage, name, nowMs) => {
      const role = STATIC_ROLES.read(storage, name);
      return role && dueMs(role, nowMs) < Infinity ? { dueMs: dueMs(role, nowMs), lane: role.connection } : undefined;
    },
    run: async (context, name) => {
      const role = await context.read((storage) => STATIC_ROLES.read(storage, name));
      if (role === undefined || dueMs(role, context.nowMs()) > context.nowMs()) return;
      // A database that is down then costs no writes, and leaves no rotation open.
      const row = await context.read((storage) => requireConnection(storage, role.connection));
      await connections.use(context, { name: role.connection, row }, (database) =>
        database.verify(boundedWait(context.signal)),
      );
      await rotateStatic(context, role, { name, connections, warn: (text) => context.warn(text) });
    },
  };
}
