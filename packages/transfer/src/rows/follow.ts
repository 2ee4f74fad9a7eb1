/** Keeps a set of things here as the snapshot has it. The record tells a change at the source from one made here. */
import { forEachAtOnce } from "../at-once.ts";
import type { SnapshotMount } from "../snapshot/snapshot.ts";
import type { RowContext } from "./row-importer.ts";

const SUFFIX = "?carried";

export interface Followed<T> {
  readonly what: string;
  /** The path of a thing is this one below the mount, and its name. */
  readonly folder: string;
  /** A function for each name, which returns the thing as JSON. It may throw `RowError`. */
  readonly wanted: ReadonlyMap<string, () => T>;
  /** Is called for what is new or changed at the source. `replaces`: what is here is a change of the rehearsal, and gives way. */
  write(name: string, value: T, replaces: boolean): Promise<unknown>;
  /** True for a thing that was deleted or changed here, and is written again because the source wins. */
  isMissing?(name: string): Promise<boolean> | boolean;
  /** Ends what the source no longer has. After false, the next import tries again. */
  remove(name: string): Promise<unknown>;
  /** The things share a row, so concurrent writes would conflict. */
  readonly inTurn?: true;
}

/** Returns the names of the things that are here, or that were ended here. It counts a gap for each of the others. */
export async function follow<T>(
  { run: { record }, plans, tally }: RowContext,
  mount: SnapshotMount,
  followed: Followed<T>,
): Promise<readonly string[]> {
  const { what, wanted, inTurn } = followed;
  const prefix = mount.path + followed.folder;
  const arrived: string[] = [];
  const bring = async ([name, read]: readonly [string, () => T]): Promise<void> => {
    await tally(mount).attempt(what, prefix + name, async () => {
      const value = read();
      const digest = record.digest(prefix + name, value);
      if (!plans && (record.get(prefix + name + SUFFIX)?.digest !== digest || (await followed.isMissing?.(name)))) {
        await followed.write(name, value, record.isRehearsed(prefix + name + SUFFIX));
        record.set(prefix + name + SUFFIX, { digest });
      }
      arrived.push(name);
    });
  };
  await forEachAtOnce([...wanted], bring, inTurn && 1);
  if (plans) return arrived;
  for (const [key] of record.entries()) {
    const name = key.slice(prefix.length, -SUFFIX.length);
    if (!key.startsWith(prefix) || !key.endsWith(SUFFIX) || wanted.has(name)) continue;
    await tally(mount).attempt(what, prefix + name, async () => {
      if ((await followed.remove(name)) !== false) record.set(key, undefined);
    });
  }
  await record.save();
  return arrived;
}
