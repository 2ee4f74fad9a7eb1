/** Restores from the stores of simulated clusters that are lost, restored, copied and set back, with wrong clocks. */
import { DAY_MS } from "@strongroom/runtime";
import { describe, expect, it } from "vitest";
import type { EventName } from "./archive-events.ts";
import { ArchiveScene, randomScript } from "./archive-scene.ts";

/** The oracle judges every answer in a scene. The marks show that the scene has reached what it is for. */
const SCENES: readonly { seed: number; voters: number; events: EventName[]; marks: string[] }[] = [
  { seed: 1, voters: 1, events: ["restore", "test copy", "restore"], marks: ["restored cluster", "default timeline"] },
  { seed: 2, voters: 1, events: ["disks set back", "clocks ahead", "restart"], marks: ["divergence"] },
  { seed: 4, voters: 3, events: ["voters return"], marks: ["returned voters"] },
];

const IN_EVERY_SCENE = ["owed and restored", "claim kept by a healthy store", "claim kept by a damaged store"];

describe("a moment of a simulated store", { timeout: 120_000 }, () => {
  it.each(SCENES)(
    "is the one that its timeline had then, or is refused: $events",
    async ({ seed, marks, ...script }) => {
      const scene = new ArchiveScene(seed, () => ({ ...script, windowMs: DAY_MS, backupEveryMs: 8_000 }));
      await scene.play();
      expect([...scene.world.tally.marks.keys()]).toEqual(expect.arrayContaining([...marks, ...IN_EVERY_SCENE]));
    },
  );

  it.each(process.env["STRONGROOM_SEED"]?.split(",").map(Number) ?? [5])(
    "is so in the random scene %i",
    async (seed) => {
      const scene = new ArchiveScene(seed, randomScript);
      await scene.play();
      expect([...scene.world.tally.marks.keys()]).toContain("claim kept by a damaged store");
    },
  );
});
