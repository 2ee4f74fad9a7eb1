import { expect, it } from "vitest";
import { backendOf, CATALOGUE } from "./index.ts";

it.each([
  ["kv", undefined, undefined],
  ["kv", "2", "2"],
  ["kv-v2", undefined, "2"],
  ["generic", undefined, undefined],
  ["generic", "2", "2"],
])("finds the engine of the type %s with the version %s", (type, version, expected) => {
  const found = backendOf(CATALOGUE, { category: "secret", type, options: { version } });
  expect([found?.type, found?.options?.["version"]]).toEqual(["kv", expected]);
});
