/** The rules of a promotion, for the command and the console: which keys it offers, and which of them are missing. */
import { canonicalJson } from "@strongroom/json/exact";
import { type Column, parentOf, readSurroundings, type Surroundings, secretNameOf } from "./surroundings.ts";

/** Returns the environment variable that `run` makes of each key, if it reads the folder of the secret `path`. */
export type VariableNamer = (path: string, keys: readonly string[]) => ReadonlyMap<string, string>;

/** A key of the source that the destination lacks, or may have with another value. */
export type Offer = {
  /** The secret's name below the folders. Empty if two secrets are compared. */
  readonly name: string;
  readonly key: string;
  /** What the key follows on each side, if it has a reference there. */
  readonly follows: { readonly from: string | undefined; readonly to: string | undefined };
} & (
  | { readonly state: "missing" | "differs" }
  /** The destination has the key, and the token may not read its value. */
  | { readonly state: "hidden" }
  /** The destination's secret is deleted, destroyed or in the trash. */
  | { readonly state: "deleted" }
  /** The destination has the key's variable already. `holder` names that key, as in `mail#PASSWORD`. */
  | { readonly state: "elsewhere"; readonly variable: string; readonly holder: string }
);

export interface Offers {
  readonly offers: readonly Offer[];
  /** True if no secret of the destination was found, as after a typing error. A person must ask for it. */
  readonly isNew: boolean;
  /** The parts of the destination that the token cannot see. A key that seems to be missing may be there. */
  readonly unseen: readonly string[];
  /** False if the token cannot tell which of the destination's keys follow a reference. */
  readonly knowsReferences: boolean;
}

/** Reads what the rules need beside the compared secrets. Throws the server's errors, except a refusal by a policy. */
export async function offersBetween(from: Column, to: Column, variablesOf: VariableNamer): Promise<Offers> {
  const differences = differencesOf(from, to);
  const around = await readSurroundings(from, to, differences);
  const holders = holdersOf(around.keys, variablesOf);
  const offers = differences.flatMap(({ name, sourceKeys, added, changed }) => {
    const secret = secretNameOf(to, name);
    const target = to.secrets.get(name)?.state;
    const isDeleted = target === "deleted" || around.trashed.has(secret);
    const variables = variablesOf(secret, sourceKeys);
    const isAdded = new Set(added);
    return [...added, ...changed].sort().map((key): Offer => {
      const follows = { from: around.sourceFollows.get(name)?.get(key), to: around.follows.get(name)?.get(key) };
      const offer = { name, key, follows };
      if (!isAdded.has(key)) return { ...offer, state: target === "outline" ? "hidden" : "differs" };
      if (isDeleted) return { ...offer, state: "deleted" };
      const variable = variables.get(key);
      const holder = variable === undefined ? undefined : holders.get(parentOf(secret) + variable);
      if (variable === undefined || holder === undefined) return { ...offer, state: "missing" };
      return { ...offer, state: "elsewhere", variable, holder };
    });
  });
  return { offers, isNew: !around.exists, unseen: around.unseen, knowsReferences: around.knowsReferences };
}

/** True if the destination's secret has the key already. */
export function replaces({ state }: Offer): boolean {
  return state === "differs" || state === "hidden";
}

/** Returns what a person must know before choosing the key, or an empty text. */
export function noteOf(offer: Offer): string {
  const { from, to } = offer.follows;
  return [
    offer.state === "deleted" && "the secret is deleted: restore it first",
    offer.state === "hidden" && "it has a value there that you cannot compare",
    offer.state === "elsewhere" && `${offer.holder} sets ${offer.variable}`,
    to !== undefined && `follows ${to}, which will replace the promoted value`,
    from !== undefined && `the source follows ${from}; only its value is promoted`,
  ]
    .filter(Boolean)
    .join("; ");
}

/** Returns the chosen keys whose value at the source is no longer the one that was compared. */
export function staleKeys(
  chosen: Readonly<Record<string, unknown>>,
  source: Readonly<Record<string, unknown>>,
): readonly string[] {
  const isKept = (key: string): boolean =>
    Object.hasOwn(source, key) && canonicalJson(source[key]) === canonicalJson(chosen[key]);
  return Object.keys(chosen).filter((key) => !isKept(key));
}

/** All keys may differ from a destination of which the token sees only the keys. One that it cannot see is not compared. */
function differencesOf(from: Column, to: Column) {
  return [...from.secrets].flatMap(([name, source]) => {
    const target = to.secrets.get(name) ?? { state: "missing" };
    if (source.state !== "present" || target.state === "unreadable") return [];
    const stored = "data" in target ? target.data : {};
    const sourceKeys = Object.keys(source.data);
    const keys = target.state === "outline" ? sourceKeys : staleKeys(source.data, stored);
    const added = keys.filter((key) => !Object.hasOwn(stored, key));
    const changed = keys.filter((key) => Object.hasOwn(stored, key));
    return keys.length === 0 ? [] : { name, sourceKeys, added, changed };
  });
}

/** Maps a folder with the name of a variable to the key that sets it. `run` reads no subfolders. */
function holdersOf(secrets: Surroundings["keys"], variablesOf: VariableNamer): ReadonlyMap<string, string> {
  const holders = new Map<string, string>();
  for (const [secret, keys] of secrets) {
    const folder = parentOf(secret);
    for (const [key, variable] of variablesOf(secret, keys))
      holders.set(folder + variable, `${secret.slice(folder.length)}#${key}`);
  }
  return holders;
}
