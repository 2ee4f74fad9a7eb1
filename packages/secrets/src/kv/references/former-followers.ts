/** A secret that stops following keeps its values, so its readers still lead to the source. See docs/formats/kv.md. */
import { type JobKind, type LogicalStorage, NamedRows } from "@strongroom/logical";
import { digestOf } from "../links/link-rows.ts";
import { type FollowerPlace, idOf } from "./reference-rows.ts";

const KEPT_MS = 400 * 86_400_000;
const KEYS_MAX = 32;

interface FormerFollower {
  /** The source, in whose mount the row lies. */
  readonly name: string;
  readonly follower: FollowerPlace;
  /** The keys of the source that it has taken. Absent if there were too many. */
  readonly keys?: readonly string[] | undefined;
  readonly endedMs: number;
}

export const FORMER: NamedRows<FormerFollower> = new NamedRows({
  folder: "reference-former/",
  noun: "former follower",
  format: 1,
});

export const FORMER_JOB: JobKind = {
  rows: FORMER.folder,
  plan(storage, id) {
    const row = FORMER.read(storage, id);
    return row && { dueMs: row.endedMs + KEPT_MS };
  },
  apply: (storage, id) => FORMER.delete(storage, id),
};

/** Adds the keys to those that the follower has given up earlier. */
export function recordFormer(storage: LogicalStorage, ended: FormerFollower): void {
  const id = digestOf(JSON.stringify([ended.name, idOf(ended.follower)]));
  const earlier = FORMER.read(storage, id) ?? { keys: [] };
  const keys = earlier.keys && ended.keys && [...new Set([...earlier.keys, ...ended.keys])];
  FORMER.write(storage, id, { ...ended, keys: keys !== undefined && keys.length <= KEYS_MAX ? keys : undefined });
}
