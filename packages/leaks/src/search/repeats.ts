/** Reports a secret once on its line, although several forms or several parts of a stored value match it. */
import type { StoredSecret } from "../finding.ts";
import { type Hit, STORED_RULE } from "./hit.ts";

/** Hits that overlap are this close in the order of a line. */
const NEIGHBOURS = 8;

/** `hits` are in the order of the text. In the result, `secrets` includes what is left of `partOf`. */
export function withoutRepeats(text: string, hits: readonly Hit[]): readonly Hit[] {
  let lineEnd = -1;
  const lines = Map.groupBy(hits, ({ offset }) => {
    if (offset > lineEnd) lineEnd = text.indexOf("\n", offset);
    if (lineEnd < 0) lineEnd = text.length;
    return lineEnd;
  });
  return [...lines.values()].flatMap((line) => {
    const wholes = new Set(line.flatMap(({ secrets = [] }) => secrets.map(placeOf)));
    const parts = new Set<string>();
    const isNew = (secret: StoredSecret): boolean => {
      const id = `${placeOf(secret)}\0${secret.version}`;
      return !wholes.has(placeOf(secret)) && !parts.has(id) && parts.add(id).has(id);
    };
    return line.flatMap((hit, index) => {
      const { secrets, partOf = [] } = hit;
      if (secrets !== undefined) return [{ ...hit, secrets: [...secrets, ...partOf.filter(isNew)] }];
      const near = line.slice(Math.max(0, index - NEIGHBOURS), index + NEIGHBOURS);
      return near.some((other) => (other.rank ?? 0) < (hit.rank ?? 0) && overlap(hit, other)) ? [] : [hit];
    });
  });
}

function placeOf({ path, key }: StoredSecret): string {
  return `${path}\0${key}`;
}

/** The offset of a decoded hit is only near its place, and its value may be spelled differently. */
function overlap(hit: Hit, other: Hit): boolean {
  if (other.rule === STORED_RULE || hit.value.includes(other.value) || other.value.includes(hit.value)) return true;
  return hit.offset < other.offset + other.value.length && other.offset < hit.offset + hit.value.length;
}
