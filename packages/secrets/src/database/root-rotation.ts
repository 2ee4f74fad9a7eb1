/** Rotates the password that a connection logs in with. Other connections with the same login get the new password too. */
import {
  type EngineTransactions,
  type JobKind,
  type LogicalStorage,
  type Rotatable,
  type RowReader,
  rootRotated,
  rotatePassword,
  rotationBusyError,
} from "@strongroom/logical";
import { accountOf, isSameAccount, RETIRED } from "./connection-account.ts";
import { CONNECTIONS, type ConnectionRow, type NamedConnection, writeConnection } from "./connection-row.ts";
import type { Connections } from "./connections.ts";
import { PASSWORD } from "./credential-config.ts";
import { newSecretLater } from "./credentials.ts";
import { driverOf } from "./drivers/index.ts";

interface Parts extends NamedConnection {
  readonly connections: Connections;
  /** Receives the warnings, which are logged by default. */
  readonly warn?: (text: string) => void;
  /** Asked in the transaction that claims the rotation. */
  readonly isDue?: (storage: RowReader) => boolean;
}

/** Rotates the password that `row` has. A rotation that another request completes meanwhile counts. */
export async function rotateRoot(context: EngineTransactions, parts: Parts): Promise<void> {
  const { name, row: seen, connections, isDue = () => true, warn = (text) => context.warn(text) } = parts;
  const { entropy } = context;
  const [names, retired] = await context.read((storage) =>
    Promise.all([storage.list(CONNECTIONS.folder), RETIRED.names(storage)]),
  );
  const shares = (row: ConnectionRow): boolean =>
    row.password === seen.password && isSameAccount(accountOf(row), accountOf(seen));
  const sharers = (storage: LogicalStorage) =>
    names.flatMap((other) => {
      const row = other === name ? undefined : CONNECTIONS.read(storage, other);
      return row !== undefined && shares(row) ? [{ other, row }] : [];
    });
  const target: Rotatable<ConnectionRow> = {
    read: (storage) => CONNECTIONS.read(storage, name),
    stateOf: ({ rotation }) => ({ pending: rotation?.password, busyUntilMs: rotation?.busyUntilMs ?? 0 }),
    hold: (storage, { rotation: _ended, ...row }, { pending: password, busyUntilMs }) =>
      writeConnection(
        { storage, entropy },
        name,
        password === undefined ? row : { ...row, rotation: { password, busyUntilMs } },
      ),
    confirm: (storage, { rotation: _ended, ...own }, { password, nowMs }) => {
      for (const { other, row } of [...sharers(storage), { other: name, row: own }]) {
        writeConnection({ storage, entropy }, other, { ...row, password });
        rootRotated(storage, { nowMs, oldSecret: row.password, name: other });
      }
      for (const other of retired)
        RETIRED.update(storage, other, (row) =>
          shares(row) ? { ...row, password, revision: own.revision } : undefined,
        );
    },
    set: (row, value, wait) => {
      const user = { username: accountOf(row).username, credential: { type: "password", value } as const };
      return connections.change(context, { name, row }, (database) =>
        database.changeCredential(user, row.rootRotationStatements, { ...wait, warn }),
      );
    },
    async accepts(row, password, wait) {
      // A plugin may report a login that it has not tried.
      if (driverOf(row).isExternal) return undefined;
      // A login proves nothing while a new primary can undo the change.
      await connections.read(context, { name, row }, async (database) => database.requireMajority?.(wait));
      return (await connections.findPassword(context, { name, row }, wait)) === password;
    },
    async isLate(row, password, wait) {
      const newFirst = { ...row, password, rotation: { password: row.password, busyUntilMs: 0 } };
      return (await connections.findPassword(context, { name, row: newFirst }, wait)) !== password;
    },
    // A connection logs in with either password.
    meanwhile: "current",
  };
  const isWanted = (row: ConnectionRow, storage: LogicalStorage): boolean => {
    if (!isDue(storage)) return false;
    // Two rotations of one account would leave open which password the database has.
    if (row.rotation === undefined && sharers(storage).some((sharer) => sharer.row.rotation)) throw rotationBusyError();
    return row.password === seen.password;
  };
  await rotatePassword(context, target, { password: await newSecretLater(context, seen, PASSWORD), isWanted });
}

/** Completes the rotations whose node has died. */
export function rootRotationJob(connections: Connections): JobKind {
  return {
    rows: CONNECTIONS.folder,
    subject: (_storage, name) => ({ paths: [`config/${name}`] }),
    plan: (storage, name) => {
      const rotation = CONNECTIONS.read(storage, name)?.rotation;
      return rotation === undefined || rotation.isImported ? undefined : { dueMs: rotation.busyUntilMs, lane: name };
    },
    run: async (context, name) => {
      const row = await context.read((storage) => CONNECTIONS.read(storage, name));
      if (row?.rotation !== undefined && !row.rotation.isImported)
        await rotateRoot(context, { name, row, connections });
    },
  };
}
