/**
 * The versions of a secret in the trash stay where they are, since they may exceed a command. So a later secret of that name
 * keeps its own under another generation.
 */
import { type LogicalStorage, NamedRows, type RowReader } from "@strongroom/logical";
import type { KeyMetadata } from "./key-metadata.ts";

interface Generations {
  /** Higher than that of every secret of this name in the trash. */
  readonly next: number;
  /** The number of those secrets. */
  readonly count: number;
  /** The highest version that one of them has. */
  readonly lastVersion?: number;
  readonly destroyed?: readonly Destruction[];
}

/** A version that was destroyed while all secrets of its name lay in the trash. */
interface Destruction {
  readonly version: number;
  /** It concerns the generations below this one. */
  readonly below: number;
  /** Those that have returned since, and may have a new version of this number. */
  readonly restored: readonly number[];
}

const ROWS = new NamedRows<Generations>({ folder: "generations/", noun: "secret", format: 1 });

/** Returns the generation of a new secret. */
export function nextGeneration(storage: RowReader, key: string): number {
  return ROWS.read(storage, key)?.next ?? 0;
}

export function reserveGeneration(
  storage: LogicalStorage,
  key: string,
  { generation, currentVersion }: KeyMetadata,
): void {
  const row = ROWS.read(storage, key) ?? { next: 0, count: 0 };
  const lastVersion = Math.max(row.lastVersion ?? 0, currentVersion);
  ROWS.write(storage, key, { ...row, next: Math.max(row.next, generation + 1), count: row.count + 1, lastVersion });
}

/** Keeps these versions of all secrets of this name in the trash from returning. Their rows go with the restore or the purge. */
export function destroyInTrash(storage: LogicalStorage, key: string, versions: ReadonlySet<number>): void {
  const row = ROWS.read(storage, key);
  const named = [...versions].filter((version) => version > 0 && version <= (row?.lastVersion ?? 0));
  if (row === undefined || named.length === 0) return;
  const others = (row.destroyed ?? []).filter(({ version }) => !versions.has(version));
  const added = named.map((version) => ({ version, below: row.next, restored: [] }));
  ROWS.write(storage, key, { ...row, destroyed: [...others, ...added] });
}

/** Returns the versions that were destroyed while the secret of this generation lay in the trash. Its restore calls it once. */
export function takeDestroyed(storage: LogicalStorage, key: string, generation: number): readonly number[] {
  const row = ROWS.read(storage, key);
  if (row?.destroyed === undefined) return [];
  const applies = ({ below, restored }: Destruction): boolean => generation < below && !restored.includes(generation);
  const destroyed = row.destroyed.map((each) =>
    applies(each) ? { ...each, restored: [...each.restored, generation] } : each,
  );
  ROWS.write(storage, key, { ...row, destroyed });
  return row.destroyed.filter(applies).map(({ version }) => version);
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
