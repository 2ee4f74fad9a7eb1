import { expect, it } from "vitest";
import { mapPut, mapRemove, type PersistentMap } from "./persistent-map.ts";

const depthOf = (map: PersistentMap): number => (map ? 1 + Math.max(depthOf(map.left), depthOf(map.right)) : 0);
const mapOf = (keys: readonly Uint8Array[]) =>
  keys.reduce<PersistentMap>((map, key) => mapPut(map, key, key), undefined);

it("is shallow, and has a shape that depends only on its keys", () => {
  const keys = Array.from({ length: 256 }, (_, n) => Uint8Array.of(n));
  const having = (rest: number) => keys.filter((_, n) => n % 2 === rest);
  expect(depthOf(mapOf(keys))).toBeLessThan(24);
  expect(having(1).reduce(mapRemove, mapOf(keys))).toEqual(mapOf(having(0).toReversed()));
});
