/** Rotates the passwords of static roles, on request and when they are due. */
import {
  boundedWait,
  type EngineTransactions,
  type JobKind,
  OutsideChange,
  type Rotatable,
  rotatePassword,
  rotationFreeMs,
} from "@strongroom/logical";
import { changeExposure, isMarked } from "../common/exposures.ts";
import { CONNECTIONS, requireAllowed, requireConnection } from "./connection-row.ts";
import type { Connections } from "./connections.ts";
import { waitForConsumers } from "./consumer-wait.ts";
import { credentialFor, newSecretLater } from "./credentials.ts";
import { DatabaseError } from "./database-error.ts";
import { firstAccepted, type RotationParts, requireLogin, warnAboutUsers } from "./login-check.ts";
import {
  nextRotationMs,
  rotatedDigest,
  rotatedUser,
  STATIC_ROLES,
  STATIC_ROW,
  type StaticRoleRow,
  sessionsDigest,
  staticRow,
} from "./static-role-row.ts";

/** A role whose login has failed stays this close to the start of the scheduler's index, where `sys/expiring` finds it. */
const FAILED_CHECK_MS = 86_400_000;

export function staticPassword(context: EngineTransactions, parts: RotationParts): Rotatable<StaticRoleRow> {
  const { name, connections, warn, endsSessions = false } = parts;
  return {
    ...staticRow(name),
    set: (role, password, wait) =>
      new OutsideChange(async () => {
        const { connection, statements, credential } = role;
        const row = await context.read((storage) => requireConnection(storage, connection));
        const user = { username: rotatedUser(role), credential: credentialFor(credential, password) };
        await connections
          .changeCurrent(context, { name: connection, row }, (database) =>
            database.changeCredential(user, statements, { ...wait, warn, endsSessions }),
          )
          .orRepeated();
        await requireLogin(context, parts, { role, password, wait });
      }),
    isLate: async (role, password, wait) =>
      role.password !== "" &&
      (await firstAccepted(context, parts, { role, passwords: [password, role.password], wait })) === 1,
    meanwhile: {
      async isInForce(role, password, wait) {
        // The current one is first: a server that trusts the node's address accepts any password.
        const index = await firstAccepted(context, parts, { role, passwords: [role.password, password], wait });
        return index === undefined ? undefined : index === 1;
      },
      serve(storage, role, { isPending, nowMs }) {
        const { rotation } = role;
        if (rotation === undefined || (rotation.isServed ?? false) === isPending) return;
        STATIC_ROLES.write(storage, name, { ...role, rotation: { servedMs: nowMs, ...rotation, isServed: isPending } });
        storage.announce?.([{ name, kind: "put", operation: "rotate" }], nowMs);
      },
    },
  };
}

/**
 * Rotates the password that `role` has. A rotation that another request completes meanwhile counts. By default it ends the
 * user's sessions if an offboarded client may have one.
 */
export async function rotateStatic(
  context: EngineTransactions,
  role: StaticRoleRow,
  parts: RotationParts,
): Promise<void> {
  const row = await context.read((storage) => requireConnection(storage, role.connection));
  // An open rotation is completed in any case, because the database may have its password.
  if (role.rotation === undefined) requireAllowed(row, parts.name);
  const password = await newSecretLater(context, row, role.credential);
  const isWanted = (now: StaticRoleRow): boolean =>
    now.paused !== true && now.password === role.password && now.credential.type === role.credential.type;
  const { name } = parts;
  const sessions = sessionsDigest(rotatedUser(role));
  const isKnown = () =>
    context.read((storage) => [rotatedDigest(role), sessions].some((digest) => isMarked(storage, name, digest)));
  const endsSessions = parts.endsSessions ?? (await isKnown());
  await rotatePassword(context, staticPassword(context, { ...parts, endsSessions }), { password, isWanted });
  const hasEnded = endsSessions && (await endSessions(context, role, parts));
  // A client that asks to keep the sessions accepts them.
  if ((hasEnded || parts.endsSessions === false) && (await isKnown()))
    await context.write((storage) => changeExposure(storage, name, sessions, []));
  await warnAboutUsers(context, parts);
}

/**
 * Ends the sessions of the user whose password a rotation of `role` has replaced. The rotation stands, so a failure is a
 * warning. Returns true if there was none.
 */
async function endSessions(
  context: EngineTransactions,
  role: StaticRoleRow,
  { connections, warn: report }: RotationParts,
): Promise<boolean> {
  let hasEnded = true;
  const warn = (text: string): void => {
    hasEnded = false;
    report(text);
  };
  const [name, username] = [role.connection, rotatedUser(role)];
  const stay = `open sessions of the user ${JSON.stringify(username)} may go on`;
  const row = await context.read((storage) => requireConnection(storage, name));
  try {
    await connections
      .changeCurrent(context, { name, row }, async (database) => {
        if (database.endSessions === undefined) warn(`${stay}: this kind of database has no command that ends them`);
        await database.endSessions?.({ username }, { ...boundedWait(context.signal), warn });
      })
      .orRepeated();
  } catch (error) {
    if (!(error instanceof DatabaseError)) throw error;
    warn(`${stay}: ${error.message}`);
  }
  return hasEnded;
}

export function staticRoleJob(connections: Connections): JobKind {
  const dueMs = (role: StaticRoleRow, nowMs: number): number =>
    Math.max(
      rotationFreeMs(STATIC_ROW.stateOf(role), STATIC_ROW.takeoverMs),
      role.rotation ? 0 : nextRotationMs(role, nowMs),
    );
  return {
    rows: STATIC_ROLES.folder,
    subject(storage, name) {
      const { loginError, waitsFor, connection } = STATIC_ROLES.read(storage, name) ?? {};
      const needsPlugin = connection !== undefined && CONNECTIONS.read(storage, connection)?.forwarded !== undefined;
      const rotation = { rotatedAt: `rotate-role/${name}`, needsPlugin };
      // A consumer may read static-creds/, and must learn nothing about the others.
      if (waitsFor !== undefined)
        return { paths: [`static-roles/${name}`], kind: "waiting_rotation", error: waitsFor, ...rotation };
      return { paths: [`static-roles/${name}`, `static-creds/${name}`], error: loginError, ...rotation };
    },
    plan: (storage, name, nowMs) => {
      const role = STATIC_ROLES.read(storage, name);
      if (role === undefined || dueMs(role, nowMs) === Infinity) return undefined;
      const isListed = role.loginError !== undefined && !role.rotation && dueMs(role, nowMs) > nowMs;
      return { dueMs: isListed ? 0 : dueMs(role, nowMs), lane: role.connection };
    },
    run: async (context, name) => {
      const role = await context.read((storage) => STATIC_ROLES.read(storage, name));
      if (role === undefined) return undefined;
      const nowMs = context.nowMs();
      if (dueMs(role, nowMs) > nowMs) {
        return role.loginError === undefined ? undefined : Math.min(dueMs(role, nowMs), nowMs + FAILED_CHECK_MS);
      }
      const checkMs = await waitForConsumers(context, name, role);
      if (checkMs !== undefined) return checkMs;
      // A database that is down then costs no writes, and leaves no rotation open.
      await connections.readNamed(context, role.connection, (database) => database.verify(boundedWait(context.signal)));
      await rotateStatic(context, role, { name, connections, warn: (text) => context.warn(text) });
      return undefined;
    },
  };
}
