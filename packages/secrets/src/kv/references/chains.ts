/** Refuses circles and long chains. It follows keys, so one key of a secret may be composed of its others. */
import { refused, type StandingScope } from "@strongroom/logical";
import { directFollowers, referenceAt } from "./followers.ts";
import { idOf, type Place, type Source, sourcesOf } from "./reference-rows.ts";

const MAX_DEPTH = 4;
/** Each row that is read is a guard of the command. */
const MAX_EXAMINED = 5000;

/**
 * Checks the keys of a reference that the transaction has stored. The rows that it reads are guarded, so two requests cannot
 * each add half of a circle. Throws `LogicalError`.
 */
export function checkChains(scope: StandingScope, name: string, keys: readonly string[]): void {
  let examined = 0;
  const spend = (count: number): void => {
    examined += count;
    if (examined > MAX_EXAMINED) throw refused(`a change of a reference may concern at most ${MAX_EXAMINED} secrets`);
  };
  const keysAt = remembered((place) => {
    spend(1);
    return referenceAt(scope, place)?.keys ?? [];
  });
  const followersAt = remembered((place) => {
    const followers = directFollowers(scope, place);
    spend(1 + followers.length);
    return followers;
  });
  const above = longestChain((of) => keysAt(of).flatMap((each) => (each.key === of.key ? sourcesOf(each) : [])));
  const below = longestChain((of) =>
    followersAt(of).flatMap(({ reference, ...place }) =>
      reference.keys
        .filter((each) => sourcesOf(each).some((source) => keyIdOf(source) === keyIdOf(of)))
        .map(({ key }) => ({ ...place, key })),
    ),
  );
  for (const key of keys) {
    const own = { mountUuid: scope.mount.uuid, name, key };
    if (above(own) + below(own) <= MAX_DEPTH) continue;
    throw refused(`the key ${JSON.stringify(key)} would be in a chain of more than ${MAX_DEPTH} references`);
  }
}

/** Returns the function that counts the steps of the longest chain from a key. */
function longestChain(next: (of: Source) => readonly Source[]): (from: Source) => number {
  const lengths = new Map<string, number | "open">();
  const lengthOf = (from: Source): number => {
    const known = lengths.get(keyIdOf(from));
    if (known === "open") throw refused("the reference would make a circle, in which a key follows itself");
    if (known !== undefined) return known;
    lengths.set(keyIdOf(from), "open");
    const length = next(from).reduce((most, each) => Math.max(most, 1 + lengthOf(each)), 0);
    lengths.set(keyIdOf(from), length);
    return length;
  };
  return lengthOf;
}

function remembered<T extends object>(read: (place: Place) => T): (place: Place) => T {
  const known = new Map<string, T>();
  return (place) => {
    const value = known.get(idOf(place)) ?? read(place);
    known.set(idOf(place), value);
    return value;
  };
}

function keyIdOf(source: Source): string {
  return JSON.stringify([idOf(source), source.key]);
}
