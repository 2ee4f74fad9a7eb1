import { expect, it } from "vitest";
import { nodeTimers } from "./node.ts";
import { Cohort, NEXT_STAGE } from "./stages.ts";

it("runs the requests of a turn stage by stage, in their order, and later ones after them", async () => {
  const cohort = new Cohort(nodeTimers);
  const steps: string[] = [];
  const serve = async (name: string) => {
    await cohort.join();
    steps.push(`${name} checks`);
    await NEXT_STAGE;
    steps.push(`${name} signs`);
  };
  const first = serve("a");
  for (let i = 0; i < 10; i++) await Promise.resolve();
  await Promise.all([first, serve("b")]);
  await serve("c");
  expect(steps).toEqual(["a checks", "b checks", "a signs", "b signs", "c checks", "c signs"]);
});
