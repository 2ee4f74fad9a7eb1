/** Steps that let time pass, and that change the leader and the node that serves the clients. */

import { Deliveries } from "./deliveries.ts";
import { defineStep, type StepKind } from "./step.ts";
import { Watches } from "./watches.ts";

/** Longer than the periods of rotations and links. */
const WAIT_MS = 30_000;

export const CLUSTER_STEPS: readonly StepKind[] = [
  defineStep("wait", {
    weight: 20,
    args: {},
    async run(world) {
      world.advance(WAIT_MS);
      await world.cluster.sweep();
      await world.part(Deliveries).runJobs();
      world.part(Watches).catchUp();
    },
  }),
  defineStep("elect", { weight: 3, args: {}, run: ({ cluster }) => cluster.elect() }),
  defineStep("switch node", { weight: 8, args: {}, run: ({ cluster }) => cluster.switchNode() }),
];
