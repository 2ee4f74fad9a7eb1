/** Steps that let time pass, and that change the leader and the node that serves the clients. */

import { Lasting } from "../oracles/lasting.ts";
import type { World } from "../world.ts";
import { Deliveries } from "./deliveries.ts";
import { defineStep, type StepKind } from "./step.ts";
import { Watches } from "./watches.ts";

/** Longer than the periods of rotations and links. */
const WAIT_MS = 30_000;

export async function wait(world: World): Promise<void> {
  world.advance(WAIT_MS);
  await world.cluster.sweep();
  await world.part(Deliveries).runJobs();
  await world.part(Lasting).afterJobs();
  world.part(Watches).catchUp();
}

export const WAIT: StepKind = defineStep("wait", { weight: 9, args: {}, run: wait });

export const CLUSTER_STEPS: readonly StepKind[] = [
  WAIT,
  defineStep("elect", { weight: 2, args: {}, run: ({ cluster }) => cluster.elect() }),
  defineStep("switch node", { weight: 5, args: {}, run: ({ cluster }) => cluster.switchNode() }),
];
