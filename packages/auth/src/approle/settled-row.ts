/**
 * The secret IDs of an imported role that the bridge must not ask about: they were learned, chosen or destroyed here. The
 * row outlives the secret ID, so that the old server cannot bring it back.
 */
import { JsonRow, type LogicalStorage } from "@strongroom/logical";
import type { RoleRow } from "./role-row.ts";

interface Settled {
  /** Of a learned secret ID, or of one that was destroyed by it. */
  readonly accessor?: string;
}

export const SETTLED_FOLDER = "settled/";
const ROW = new JsonRow<Settled>("the row of a settled secret ID", { version: 1 });

/** `name` is the hash of the secret ID, or its accessor at the old server. Does nothing unless the role was imported. */
export function settle(storage: LogicalStorage, role: RoleRow, name: string, row: Settled = {}): void {
  if (role.imported !== undefined && !isSettled(storage, role, name)) ROW.write(storage, pathOf(role, name), row);
}

export function isSettled(storage: Pick<LogicalStorage, "get">, role: RoleRow, name: string): boolean {
  return storage.get(pathOf(role, name)) !== undefined;
}

/** Returns the names of the rows that have an accessor of the old server, by that accessor. */
export async function settledAccessors(storage: LogicalStorage, role: RoleRow): Promise<ReadonlyMap<string, string>> {
  const names = new Map<string, string>();
  for (const name of await storage.list(pathOf(role, ""))) {
    const accessor = ROW.read(storage, pathOf(role, name))?.accessor;
    if (accessor !== undefined) names.set(accessor, name);
    await storage.pacer.step();
  }
  return names;
}

function pathOf({ number }: RoleRow, name: string): string {
  return `${SETTLED_FOLDER}${number}/${name}`;
}
