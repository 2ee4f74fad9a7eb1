/** Refuses circles and long chains. It follows keys, so one key of a secret may be composed of its others. */
import { type Pacer, refused, type StandingScope } from "@strongroom/logical";
import { directFollowers, referenceAt } from "./followers.ts";
import { type FollowedKey, idOf, type Place, type Source, sourcesOf } from "./reference-rows.ts";

export const MAX_DEPTH = 4;
/** Each row that is read is a guard of the command. */
const MAX_EXAMINED = 5000;

/**
 * Checks the keys of a reference that the transaction has stored. The rows that it reads are guarded, so two requests cannot
 * each add half of a circle. Throws `LogicalError`.
 */
export async function checkChains(scope: StandingScope, name: string, keys: readonly FollowedKey[]): Promise<void> {
  const { pacer } = scope.storage;
  let examined = 0;
  const examine = (): void => {
    if (++examined > MAX_EXAMINED) throw refused(`a change of a reference may concern at most ${MAX_EXAMINED} secrets`);
  };
  const above = longestChain(pacer, async (place) => {
    examine();
    return new Map(referenceAt(scope, place)?.keys.map((each) => [each.key, sourcesOf(each)]));
  });
  const below = longestChain(pacer, async (place) => {
    examine();
    const followers = new Map<string, Source[]>();
    for await (const { reference, ...follower } of directFollowers(scope, place)) {
      examine();
      for (const each of reference.keys) {
        const next = { ...follower, key: each.key };
        const followed = sourcesOf(each).filter((source) => idOf(source) === idOf(place));
        for (const key of new Set(followed.map((source) => source.key))) {
          if (followers.get(key)?.push(next) === undefined) followers.set(key, [next]);
        }
      }
    }
    return followers;
  });
  for (const { key } of keys) {
    const own = { mountUuid: scope.mount.uuid, name, key };
    if ((await above(own)) + (await below(own)) <= MAX_DEPTH) continue;
    throw refused(`the key ${JSON.stringify(key)} would be in a chain of more than ${MAX_DEPTH} references`);
  }
}

/** The keys that come next in a chain, for each key of one secret. */
type Links = ReadonlyMap<string, readonly Source[]>;

/** Returns the function that counts the steps of the longest chain from a key. It calls `linksAt` once for each secret. */
function longestChain(pacer: Pacer, linksAt: (place: Place) => Promise<Links>): (from: Source) => Promise<number> {
  const links = new Map<string, Links>();
  const lengths = new Map<string, number | "open">();
  const lengthOf = async (from: Source): Promise<number> => {
    const known = lengths.get(keyIdOf(from));
    if (known === "open") throw refused("the reference would make a circle, in which a key follows itself");
    if (known !== undefined) return known;
    lengths.set(keyIdOf(from), "open");
    if (!links.has(idOf(from))) links.set(idOf(from), await linksAt(from));
    let length = 0;
    await pacer.step();
    for (const next of links.get(idOf(from))?.get(from.key) ?? [])
      length = Math.max(length, 1 + (await lengthOf(next)));
    lengths.set(keyIdOf(from), length);
    return length;
  };
  return lengthOf;
}

function keyIdOf(source: Source): string {
  return JSON.stringify([idOf(source), source.key]);
}
