import { expect, it } from "vitest";
import { Ledger } from "./ledger.ts";
import type { RowContext } from "./row-importer.ts";

it.each([
  { count: 251, characters: 1, expected: [250, 1] },
  { count: 5, characters: 400_000, expected: [2, 2, 1] },
  { count: 2, characters: 1_200_000, expected: [1, 1] },
])("sends $count items of $characters characters in batches of $expected", async ({ count, characters, expected }) => {
  const batches: number[] = [];
  const call = async ({ body }: { body: string }) => {
    const { items } = JSON.parse(body) as { items?: object[] };
    if (items !== undefined) batches.push(items.length);
    return { json: { data: { entries: [], ended: [], refused: {} } } };
  };
  const context = { run: { target: { call } }, snapshot: { index: 1 } } as unknown as RowContext;
  const body = () => ({ text: "x".repeat(characters) });
  const items = Array.from({ length: count }, (_, i) => ({ name: String(i), namespace: "", digest: "", body }));
  await (await Ledger.read(context, "tokens")).put(items, () => {});
  expect(batches).toEqual(expected);
});
