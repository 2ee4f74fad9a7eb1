/**
 * Renews the values of a program source by source. A source is a secret or a folder, with all arguments that name it, so a
 * user and its password never come from two versions. One whose new value cannot be used keeps its last, and stops no other.
 */
import type { HeldSecret, Part, PartedReader, Reader } from "@strongroom/delivery";
import { asError, present } from "@strongroom/runtime";
import type { NamedValues } from "@strongroom/variables";
import { isFolder, type Source, type SourceOptions, type Variables, variablesFrom } from "./sources.ts";

export interface SourceValue {
  /** Only the keys that the arguments ask for. */
  readonly secrets: readonly NamedValues[];
  readonly reports: readonly HeldSecret[];
  /** Missing in a value from the cache. */
  readonly versions?: Part["versions"];
}

export interface Values {
  readonly variables: Variables;
  /** The value of each source, by its key. A cache of the first format has none. */
  readonly bySource: ReadonlyMap<string, SourceValue>;
}

export interface Renewal extends Values {
  /** The sources that keep their last value, by their key. */
  readonly failures: ReadonlyMap<string, { readonly path: string; readonly error: Error }>;
}

interface Wanted {
  readonly sources: readonly Source[];
  readonly options: SourceOptions;
  readonly read: (reader: Reader, source: Source) => Promise<readonly NamedValues[]>;
}

/** Throws like `variablesFrom` if a source fails and there is no `last` value. */
export async function renewValues(
  reader: PartedReader,
  { sources, options, read }: Wanted,
  last: Values["bySource"],
): Promise<Renewal> {
  const reads = new Map(
    Array.from(Map.groupBy(sources, keyOf), ([key, group]) => {
      const [part, first] = [reader.part(), present(group[0], "a group has a member")];
      const secrets = read(part, first).then((found) => keysFor(group, found));
      return [key, { part, path: first.path, secrets }] as const;
    }),
  );
  const lastOf = (key: string): SourceValue => present(last.get(key), "each source has a last value");
  const combine = (kept: ReadonlySet<string>): Promise<Variables> => {
    const secretsOf = async (key: string): Promise<readonly NamedValues[]> =>
      kept.has(key) ? lastOf(key).secrets : present(reads.get(key), "each source is read").secrets;
    return variablesFrom((source) => secretsOf(keyOf(source)), sources, options);
  };
  let errors: ReadonlyMap<string, Error> = new Map();
  const variables = await combine(new Set()).catch(async (error: unknown) => {
    if (last.size === 0) throw error;
    errors = await findFailures([...reads.keys()], combine);
    return combine(new Set(errors.keys()));
  });
  const bySource = new Map<string, SourceValue>();
  const failures = new Map<string, { path: string; error: Error }>();
  for (const [key, { part, path, secrets }] of reads) {
    const error = errors.get(key);
    if (error === undefined) {
      bySource.set(key, { secrets: await secrets, reports: part.reports, versions: part.versions });
      continue;
    }
    part.fallBack(lastOf(key).versions ?? new Map());
    bySource.set(key, lastOf(key));
    failures.set(key, { path, error });
  }
  return { variables, bySource, failures };
}

/**
 * Takes the new values one at a time, and returns the errors of those that do not fit. A value may fit only after another
 * one, as when a variable has moved between two folders, so each round that takes one is followed by another.
 */
async function findFailures(
  keys: readonly string[],
  combine: (kept: ReadonlySet<string>) => Promise<unknown>,
): Promise<ReadonlyMap<string, Error>> {
  const kept = new Set(keys);
  for (;;) {
    const errors = new Map<string, Error>();
    const round = [...kept];
    for (const key of round) {
      kept.delete(key);
      await combine(kept).catch((error: unknown) => {
        kept.add(key);
        errors.set(key, asError(error));
      });
    }
    if (kept.size === round.length) return errors;
  }
}

function keyOf(source: Source): string {
  return JSON.stringify([source.path, source.version ?? 0, isFolder(source)]);
}

function keysFor(group: readonly Source[], secrets: readonly NamedValues[]): readonly NamedValues[] {
  const isAsked = (key: string): boolean => group.some(({ single }) => single === undefined || single.key === key);
  return secrets.map(({ path, data }) => ({
    path,
    data: Object.fromEntries(Object.entries(data).filter(([key]) => isAsked(key))),
  }));
}
