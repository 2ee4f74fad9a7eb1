/** What the leader does without a request: rotations that are due, and those whose node has died. */
import { boundedWait, type EngineTransactions, type LogicalStorage, type PeriodicWork } from "@strongroom/logical";
import { asError } from "@strongroom/runtime";
import { type ConnectionRow, readConnection, requireConnection } from "./connection-row.ts";
import type { Connections } from "./connections.ts";
import { newSecretLater } from "./credentials.ts";
import { settleRootRotation } from "./root-rotation.ts";
import { nextRotationMs, readStaticRole, type StaticRoleRow, writeStaticRole } from "./static-role-row.ts";
import { beginRotation, canRotate, completeRotation, isAbandoned } from "./static-rotation.ts";

const EVERY_MS = 5000;
/** The time before a connection or role is tried again after a failure. */
const RETRY_MS = 10_000;

interface Work {
  readonly row: ConnectionRow;
  /** The names of the static roles that are due. */
  readonly roles: readonly string[];
}

export function periodicWork(connections: Connections): PeriodicWork {
  /** By `config/NAME` and `static-roles/NAME`, in log time. */
  const retryAtMs = new Map<string, number>();
  return {
    everyMs: EVERY_MS,
    run: async (context) => {
      const failures: Error[] = [];
      const attempt = async (key: string, work: () => Promise<void>): Promise<void> => {
        if ((retryAtMs.get(key) ?? 0) > context.nowMs()) return;
        try {
          await work();
          retryAtMs.delete(key);
        } catch (error) {
          retryAtMs.set(key, context.nowMs() + RETRY_MS);
          failures.push(asError(error));
        }
      };
      const work = await context.read((storage) => findWork(storage, context.nowMs()));
      // The connections are independent. Each is tried before its roles, so that one that hangs costs a single timeout.
      const rotations = [...work].map(([name, { row, roles }]) =>
        attempt(`config/${name}`, async () => {
          await settleRootRotation(context, { name, row, connections });
          if (roles.length === 0) return;
          await connections.use({ entropy: context.entropy, name, row }, (database) =>
            database.verify(boundedWait(context.signal)),
          );
          for (const role of roles) {
            await attempt(`static-roles/${role}`, () => rotateDue(context, role, connections));
          }
        }),
      );
      await Promise.all(rotations);
      const [first] = failures;
      if (first !== undefined) throw first;
    },
  };
}

/** By the name of the connection. */
async function findWork(
  storage: Pick<LogicalStorage, "decoded" | "list">,
  nowMs: number,
): Promise<ReadonlyMap<string, Work>> {
  const due = new Map<string, string[]>();
  for (const name of await storage.list("static-roles/")) {
    const role = readStaticRole(storage, name);
    if (role === undefined || !isDue(role, nowMs)) continue;
    const names = due.get(role.connection);
    if (names === undefined) due.set(role.connection, [name]);
    else names.push(name);
  }
  const work = new Map<string, Work>();
  for (const name of await storage.list("config/")) {
    const row = readConnection(storage, name);
    const roles = due.get(name) ?? [];
    if (row !== undefined && (row.rotation !== undefined || roles.length > 0)) work.set(name, { row, roles });
  }
  return work;
}

function isDue(role: StaticRoleRow, nowMs: number): boolean {
  return role.rotation === undefined ? nextRotationMs(role, nowMs) <= nowMs : isAbandoned(role, nowMs);
}

async function rotateDue(context: EngineTransactions, name: string, connections: Connections): Promise<void> {
  const known = await context.read((storage) => readStaticRole(storage, name));
  if (known === undefined) return;
  const row = await context.read((storage) => requireConnection(storage, known.connection));
  const secret = await newSecretLater(context, row, known.credential);
  const role = await context.write((storage) => {
    const nowMs = context.nowMs();
    const before = readStaticRole(storage, name);
    if (before === undefined || !isDue(before, nowMs) || !canRotate(before, nowMs)) return undefined;
    const begun = beginRotation(before, secret, nowMs);
    writeStaticRole(storage, name, begun);
    return begun;
  });
  if (role !== undefined) await completeRotation(context, { name, role, connections });
}
