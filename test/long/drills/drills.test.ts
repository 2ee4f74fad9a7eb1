import { expect, it } from "vitest";
import { definedConditions } from "../../../packaging/reference/conditions.ts";
import { DRILLS } from "./drills.ts";

it("has a drill for each kind of condition, and none for another", async () => {
  const drilled = new Set(DRILLS.flatMap(({ kinds }) => kinds));
  expect([...drilled].sort()).toEqual((await definedConditions()).map(({ name }) => name).sort());
});
