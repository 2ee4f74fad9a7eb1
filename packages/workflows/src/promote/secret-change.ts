/** Compares two states of a secret by key, and builds the body of `sys/change`. The console uses it too. */
import { canonicalJson } from "@strongroom/json/exact";

/** The most secrets that one change takes. */
export const CHANGE_SECRETS_MAX = 500;

/** `before` is undefined for a key that is added, and `after` for one that is removed. */
export interface KeyChange<Value = unknown> {
  readonly key: string;
  readonly before: Value | undefined;
  readonly after: Value | undefined;
}

export interface ChangedSecret {
  /** The API path, such as `secret/data/app`. */
  readonly path: string;
  /** The metadata of the version that the author has read. Undefined if the secret was missing or deleted. */
  readonly seen: { readonly version: number; readonly created_time: string } | undefined;
  readonly changes: readonly KeyChange[];
  /** For a promotion: the API path that has the values, and the version that was read, or 0 without versions. */
  readonly source?: { readonly path: string; readonly version: number } | undefined;
}

/** Returns the keys whose values differ. The order of an object's members does not count. */
export function changesOf<Value>(
  before: Readonly<Record<string, Value>>,
  after: Readonly<Record<string, Value>>,
): KeyChange<Value>[] {
  const [old, now] = [new Map(Object.entries(before)), new Map(Object.entries(after))];
  return [...new Set([...old.keys(), ...now.keys()])]
    .map((key) => ({ key, before: old.get(key), after: now.get(key) }))
    .filter((change) => canonicalJson(change.before) !== canonicalJson(change.after));
}

export function kindOf({ before, after }: KeyChange): "added" | "changed" | "removed" {
  if (after === undefined) return "removed";
  return before === undefined ? "added" : "changed";
}

/** Returns the body of a change. If a gate holds it, the last approval applies it. */
export function changeBody(secrets: readonly ChangedSecret[]): object {
  const sources = secrets.flatMap(({ path, source }) => (source ? [[path, source] as const] : []));
  return {
    secrets: secrets.map(({ path, seen, changes }) => ({
      path,
      version: seen?.version ?? 0,
      created_time: seen?.created_time,
      set: Object.fromEntries(changes.filter(({ after }) => after !== undefined).map(({ key, after }) => [key, after])),
      remove: changes.filter(({ after }) => after === undefined).map(({ key }) => key),
    })),
    ...(sources.length > 0 && { sources: Object.fromEntries(sources) }),
    apply_on_approval: true,
  };
}
