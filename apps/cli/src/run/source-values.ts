/**
 * Renews the values of a program source by source. A source is a secret or a folder, with all arguments that name it, so a
 * user and its password never come from two versions. One whose new value cannot be used keeps its last, and stops no other.
 * A variable that vanishes from a source keeps its last value, while the others of that source change.
 */
import type { HeldSecret, Part, PartedReader, Reader, ReportedValues } from "@strongroom/delivery";
import { present } from "@strongroom/runtime";
import { findFailures } from "@strongroom/variables";
import {
  isFolder,
  type Source,
  type SourceOptions,
  type Supply,
  type Variables,
  valuesIn,
  variablesFrom,
} from "./sources.ts";

export interface SourceValue {
  /** Only the keys that the arguments ask for. */
  readonly secrets: readonly ReportedValues[];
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
  /** What a start would get now, without the variables that are kept. Undefined if it would fail. */
  readonly forStart: Values | undefined;
  /** The sources that keep their last value, by their key. */
  readonly failures: ReadonlyMap<string, { readonly path: string; readonly error: Error }>;
}

interface Wanted {
  readonly sources: readonly Source[];
  readonly options: SourceOptions;
  /** A variable that vanishes is removed. */
  readonly appliesRemovals: boolean;
  readonly read: (reader: Reader, source: Source) => Promise<readonly ReportedValues[]>;
}

/** Throws like `variablesFrom` if a source fails and there is no `last` value. */
export async function renewValues(
  reader: PartedReader,
  { sources, options, appliesRemovals, read }: Wanted,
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
  const keeps = last.size > 0 && !appliesRemovals;
  const combine = (kept: ReadonlySet<string>): Promise<Supply> => {
    const secretsOf = async (key: string): Promise<readonly ReportedValues[]> =>
      kept.has(key) ? lastOf(key).secrets : present(reads.get(key), "each source is read").secrets;
    return variablesFrom((source) => secretsOf(keyOf(source)), sources, {
      ...options,
      allowsMissingKeys: last.size > 0,
    });
  };
  let errors: ReadonlyMap<string, Error> = new Map();
  const supply = await combine(new Set()).catch(async (error: unknown) => {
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
  const isCached = keeps && [...last.values()].every(({ versions }) => versions === undefined);
  // A cache that was saved with other options may not fit these.
  const cached = isCached ? await combine(new Set(reads.keys())).catch(() => undefined) : undefined;
  const all = reader.keep("variables", supply, cached);
  const hasKey = ({ single }: Source, { secrets }: SourceValue): boolean =>
    single === undefined || secrets.some(({ data }) => Object.hasOwn(data, single.key));
  const canStart =
    failures.size === 0 && sources.every((each) => hasKey(each, present(bySource.get(keyOf(each)), "each is read")));
  const forStart = canStart ? { variables: valuesIn(supply), bySource } : undefined;
  return { variables: valuesIn(all), bySource, forStart, failures };
}

function keyOf(source: Source): string {
  return JSON.stringify([source.path, source.version ?? 0, isFolder(source)]);
}

function keysFor(group: readonly Source[], secrets: readonly ReportedValues[]): readonly ReportedValues[] {
  const isAsked = (key: string): boolean => group.some(({ single }) => single === undefined || single.key === key);
  return secrets.map(({ path, data, report }) => ({
    path,
    report,
    data: Object.fromEntries(Object.entries(data).filter(([key]) => isAsked(key))),
  }));
}
