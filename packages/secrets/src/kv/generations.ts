/**
 * The versions of a secret in the trash stay where they are, since they may exceed a command. So a later secret of that name
 * keeps its own under another generation.
 */
import { type LogicalStorage, NamedRows, type RowReader } from "@strongroom/logical";

interface Generations {
  /** Higher than that of every secret of this name in the trash. */
  readonly next: number;
  /** The number of those secrets. */
  readonly count: number;
}

const ROWS = new NamedRows<Generations>({ folder: "generations/", noun: "secret", format: 1 });

/** Returns the generation of a new secret. */
export function nextGeneration(storage: RowReader, key: string): number {
  return ROWS.read(storage, key)?.next ?? 0;
}

export function reserveGeneration(storage: LogicalStorage, key: string, generation: number): void {
  const { next, count } = ROWS.read(storage, key) ?? { next: 0, count: 0 };
  ROWS.write(storage, key, { next: Math.max(next, generation + 1), count: count + 1 });
}

/** A secret of this name has left the trash. */
export function releaseGeneration(storage: LogicalStorage, key: string): void {
  const row = ROWS.read(storage, key);
  if (row === undefined) return;
  if (row.count <= 1) ROWS.delete(storage, key);
  else ROWS.write(storage, key, { ...row, count: row.count - 1 });
}

export function versionPath(key: string, generation: number, version: number): string {
  return generation === 0 ? `versions/${key}/${version}` : `versions/${key}/${generation}.${version}`;
}
