/**
 * An open setting lets an object grant or expose more than a new one would. A route declares its rules as `openSettings`. They
 * are data about the route's read, so the server's condition and, through the catalogue, its clients apply the same ones.
 */

import { admitsStrangers } from "./public-issuers.ts";

type Scalar = string | number | boolean;
type Members = Readonly<Record<string, unknown>>;

/**
 * `true`: the member has a value. `false`: it is absent, empty, zero or false. `has` and `lacks` look for any of the parts in a
 * text, in any case. A list passes `is` and `has` if one of its elements does.
 */
export type ValueTest =
  | boolean
  | { readonly is: readonly Scalar[] }
  | { readonly above: number }
  | { readonly has: readonly string[] }
  | { readonly lacks: readonly string[] };

/** Tests of a read, which must all pass. A dot leads into an object, or into each object of a list. */
export type Match = Readonly<Record<string, ValueTest>>;

/** `from` takes a member of the read. `choice` describes a value that only the operator knows. */
export type NewValue =
  | Scalar
  | { readonly from: string; readonly replace?: readonly [part: string, by: string] }
  | { readonly choice: string; readonly isJson?: true };

export interface Mend {
  /** All mends that match make one write. One without `when` applies if no other does. */
  readonly when?: Match;
  readonly set: Readonly<Record<string, NewValue>>;
  /** The write must give the object's secrets again, as when it names another server. */
  readonly needsSecrets?: true;
}

export interface OpenSetting {
  /** In snake case. Rules of several routes share it if they have the same texts. */
  readonly name: string;
  /** One sentence: what the setting allows. */
  readonly risk: string;
  /** Whole sentences: which clients the mend stops, and what they need. */
  readonly advice: string;
  /** Strangers can log in. */
  readonly isCritical?: true;
  /** Set if Vault's default is open: what happens here instead, and the field that gives Vault's behaviour. */
  readonly safer?: { readonly here: string; readonly field: string };
  /** The object is open if its read passes one of these. Empty if only Vault has the fault. */
  readonly when: readonly Match[];
  readonly mends: readonly Mend[];
  /** The mend goes to this path below the object. */
  readonly mendedAt?: string;
  /** Members of the read that the mend repeats, because a write without them would reset them. */
  readonly keeps?: readonly string[];
  /** What differs in Vault and OpenBao. */
  readonly vault?: {
    /** Empty if they do not show such an object, or if it is never open. */
    readonly when?: readonly Match[];
    /** The object must also pass this test, which needs the `config` of its mount. */
    readonly withConfig?: keyof typeof CONFIG_TESTS;
    /** They cannot narrow the object, so the mend is for its copy. */
    readonly lacksField?: true;
    /** They have the route's patch too. */
    readonly patches?: true;
  };
}

interface RuledRoute {
  readonly pattern: string;
  readonly object?: { readonly list?: string } | undefined;
  readonly openSettings?: readonly OpenSetting[] | undefined;
}

const CONFIG_TESTS: { readonly admitsStrangers: typeof admitsStrangers } = { admitsStrangers };

/** Returns the rules that apply to a kind of server, each with the tests for it. With `mendsCopies`, only those that a copy keeps. */
export function rulesOf(
  { openSettings = [] }: RuledRoute,
  { isVault, mendsCopies }: { readonly isVault: boolean; readonly mendsCopies?: boolean },
): readonly OpenSetting[] {
  const ours = openSettings.filter(({ when }) => when.length > 0);
  if (!isVault) return ours;
  return (mendsCopies ? ours : openSettings)
    .map((rule) => ({ ...rule, when: rule.vault?.when ?? rule.when }))
    .filter(({ when }) => when.length > 0);
}

/** `vaultConfig` is the `config` of a mount in Vault or OpenBao. */
export function isOpen({ when, vault }: OpenSetting, data: Members, vaultConfig?: Members): boolean {
  if (vaultConfig && vault?.withConfig && !CONFIG_TESTS[vault.withConfig](vaultConfig, data)) return false;
  return when.some((match) => matches(match, data));
}

export function matches(match: Match, data: Members): boolean {
  return Object.entries(match).every(([path, test]) => passes(test, valuesAt(data, path.split("."))));
}

/** Yields the paths of a route's objects below their mount. `list` returns the keys of a folder. */
export async function* objectPaths(
  { pattern, object }: RuledRoute,
  list: (folder: string) => Promise<readonly string[]>,
): AsyncGenerator<string> {
  if (object?.list === undefined) {
    yield pattern;
    return;
  }
  const folders = [pattern.replace(/[:*].*/, "")];
  for (const folder of folders) {
    for (const key of await list(folder)) {
      if (key.endsWith("/")) folders.push(folder + key);
      else yield folder + key;
    }
  }
}

/** Vault keeps some settings as the texts that its command has sent. */
export function hasValue(value: unknown): boolean {
  if (typeof value === "string") return !["", "0", "false"].includes(value.toLowerCase());
  return typeof value === "object" && value !== null ? Object.keys(value).length > 0 : Boolean(value);
}

function passes(test: ValueTest, values: readonly unknown[]): boolean {
  if (typeof test === "boolean") return values.some(hasValue) === test;
  if ("is" in test) return test.is.some((wanted) => values.includes(wanted));
  if ("above" in test) return values.some((value) => Number(value) > test.above);
  if ("lacks" in test) return !passes({ has: test.lacks }, values);
  const texts = values.filter((value) => typeof value === "string").map((text) => text.toLowerCase());
  return test.has.some((part) => texts.some((text) => text.includes(part.toLowerCase())));
}

function valuesAt(value: unknown, steps: readonly string[]): readonly unknown[] {
  if (Array.isArray(value)) return value.flatMap((each) => valuesAt(each, steps));
  const [step, ...rest] = steps;
  if (step === undefined) return [value];
  return typeof value === "object" && value !== null ? valuesAt((value as Members)[step], rest) : [];
}
