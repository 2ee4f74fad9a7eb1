/**
 * Rotates the password that a connection itself logs in with. The new password is stored before it is set. If the node dies
 * in between, whichever of the two the database accepts is kept.
 */
import { boundedWait, type EngineTransactions } from "@strongroom/logical";
import type { Entropy } from "@strongroom/runtime";
import { type ConnectionRow, readConnection, settingsOf, writeConnection } from "./connection-row.ts";
import type { Connections } from "./connections.ts";
import { DatabaseError } from "./database-error.ts";

interface Parts {
  readonly name: string;
  readonly row: ConnectionRow;
  readonly connections: Connections;
}

/** The password that the database accepts now. Throws `DatabaseError` if it accepts neither or does not answer. */
export async function findPassword(
  { entropy, signal }: { readonly entropy: Entropy; readonly signal: AbortSignal | undefined },
  { name, row, connections }: Parts,
): Promise<string> {
  const { plugin, password, rotation } = row;
  if (rotation === undefined) return password;
  const attempts = [password, rotation.password].map((tried) => ({
    entropy,
    plugin,
    settings: settingsOf(name, row, tried),
  }));
  return connections.tryOnce(attempts, async (database, settings) => {
    await database.verify(boundedWait(signal));
    return settings.password;
  });
}

/** Sets the password of the rotation that `row`, as stored, has begun. Throws `LogicalError`. */
export async function completeRootRotation(
  context: EngineTransactions,
  { name, row, connections }: Parts,
): Promise<void> {
  const { rotation, rootRotationStatements } = row;
  if (rotation === undefined) return;
  const { entropy } = context;
  const user = {
    username: String(row.details["username"] ?? ""),
    credential: { type: "password", value: rotation.password } as const,
  };
  try {
    await connections.use({ entropy, name, row }, (database) =>
      database.changeCredential(user, rootRotationStatements, boundedWait(context.signal)),
    );
  } catch (error) {
    const uncertain = error instanceof DatabaseError && !error.unchanged;
    if (!uncertain) await settle(context, name, { rotation, password: row.password });
    throw error;
  }
  await settle(context, name, { rotation, password: rotation.password });
}

/** Ends a rotation whose request has ended without doing so. */
export async function settleRootRotation(context: EngineTransactions, parts: Parts): Promise<void> {
  const { rotation } = parts.row;
  if (rotation === undefined || rotation.busyUntilMs > context.nowMs()) return;
  const password = await findPassword(context, parts);
  await settle(context, parts.name, { rotation, password });
}

function settle(
  context: EngineTransactions,
  name: string,
  { rotation, password }: { readonly rotation: { readonly password: string }; readonly password: string },
): Promise<void> {
  return context.write((storage) => {
    const row = readConnection(storage, name);
    // Otherwise a client has configured another password in the meantime.
    if (row?.rotation?.password !== rotation.password) return;
    const { rotation: _ended, ...settled } = row;
    writeConnection({ storage, entropy: context.entropy }, name, { ...settled, password });
  });
}
