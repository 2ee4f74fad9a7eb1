/**
 * The rule for names that vanish: a running program keeps their last values. Each value therefore remembers the secret that
 * has supplied it, and its precedence.
 */
import { keyVariables, type NamedValues, type VariableNames, valueVariables, variablesOf } from "./variables.ts";

/** The value of a name, and where it has come from. */
export interface Supplied<Value = string, Secret extends { readonly path: string } = NamedValues> {
  readonly value: Value;
  readonly secret: Secret;
  /** Of two suppliers of a name, the one with the higher rank applies. Default: 0. */
  readonly rank?: number;
  /** True if it clashes with another exclusive supplier of the name, so that it can never have been hidden by one. */
  readonly isExclusive?: boolean;
  /** True if the secret no longer has the name. */
  readonly isKept?: boolean;
}

/** A name that keeps its last value. `path` is that of the secret which has lost it. */
export interface Vanished {
  readonly name: string;
  readonly path: string;
}

/** A folder with all its secrets, or a secret that is named alone. */
export interface Layer<Secret extends NamedValues = NamedValues> {
  readonly secrets: readonly Secret[];
  readonly isFolder: boolean;
}

export interface LayerOptions extends VariableNames {
  /** A later folder replaces the variables of an earlier one. */
  readonly override?: boolean | undefined;
  /** The end of the error about two secrets that set one variable. */
  readonly remedy?: string | undefined;
}

/** A variable as one layer would set it. */
export type Offer<Secret extends NamedValues> = readonly [
  name: string,
  supplied: Supplied<string, Secret> & { readonly rank: number },
];

/**
 * Returns `fresh`, and each name of `held` that has vanished. A name has also vanished if only a value of lower precedence
 * is left, such as that of `common/` for one of `prod/`. One that has moved to another secret has not.
 */
export function keepVanished<Entry extends Supplied<unknown, { readonly path: string }>>(
  held: ReadonlyMap<string, Entry>,
  fresh: ReadonlyMap<string, Entry>,
): Map<string, Entry> {
  const hasVanished = ([name, last]: readonly [string, Entry]): boolean => {
    const next = fresh.get(name);
    if (next === undefined) return true;
    const hasMoved = next.secret.path === last.secret.path || (next.isExclusive === true && last.isExclusive === true);
    return !hasMoved && (next.rank ?? 0) < (last.rank ?? 0);
  };
  const kept = new Map([...held].filter(hasVanished).map(([name, last]) => [name, { ...last, isKept: true }]));
  // The fresh ones come last, so that they apply where a system ignores the case of names.
  return new Map([...kept, ...[...fresh].filter(([name]) => !kept.has(name))]);
}

/** Names what has vanished, such as `A and B are gone from secret/app`. */
export function describeVanished(vanished: Iterable<Vanished>): string {
  const list = new Intl.ListFormat("en");
  return Array.from(
    Map.groupBy(vanished, ({ path }) => path),
    ([path, lost]) =>
      `${list.format(lost.map(({ name }) => name))} ${lost.length === 1 ? "is" : "are"} gone from ${path}`,
  ).join("; ");
}

/** Returns the variables of all layers. Throws `VariableError` if two keys or two secrets of folders set one variable. */
export function suppliedBy<Secret extends NamedValues>(
  layers: readonly Layer<Secret>[],
  options: LayerOptions = {},
): Map<string, Supplied<string, Secret>> {
  const inFolders = layers.flatMap(({ secrets, isFolder }) => (isFolder ? secrets : []));
  if (options.override !== true) keyVariables(inFolders, options, options.remedy);
  return new Map(byRank(layers.flatMap((layer, at) => offersOf(layer, { at, of: layers.length }, options))));
}

/**
 * Returns the variables of the layer with the index `at`. A negative rank marks a default that every key replaces. Throws
 * `VariableError` for a clash within the layer.
 */
export function offersOf<Secret extends NamedValues>(
  { secrets, isFolder }: Layer<Secret>,
  place: { readonly at: number; readonly of: number },
  options: LayerOptions,
): Offer<Secret>[] {
  const overrides = options.override === true;
  const offers = (variablesIn: (secret: Secret) => ReadonlyMap<string, string>, rank: number, isExclusive: boolean) =>
    secrets.flatMap((secret) =>
      Array.from(variablesIn(secret), ([name, value]): Offer<Secret> => [name, { value, secret, rank, isExclusive }]),
    );
  const keysOf = (secret: Secret) => (isFolder ? keyVariables([secret], options) : variablesOf(secret.data, options));
  const rankOfDefaults = overrides ? rankOfKeys(place.at) - 1 : place.at - place.of;
  if (isFolder) keyVariables(secrets, options, options.remedy);
  return [
    ...offers((secret) => valueVariables([secret], options), rankOfDefaults, false),
    ...offers(keysOf, rankOfKeys(place.at), isFolder && !overrides),
  ];
}

/** The rank of the keys of the layer with this index. */
export function rankOfKeys(at: number): number {
  return 2 * at + 1;
}

/** Sorts offers so that the last one of a name applies. */
export function byRank<Secret extends NamedValues>(offers: readonly Offer<Secret>[]): Offer<Secret>[] {
  return offers.toSorted(([, a], [, b]) => a.rank - b.rank);
}
