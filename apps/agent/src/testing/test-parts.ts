import { silentLogger } from "@strongroom/runtime";
import { nodeEntropy } from "@strongroom/runtime/node";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import { AgentMetrics } from "../agent-metrics.ts";
import type { Parts } from "../parts.ts";

/** The outside world for a test, on virtual time. */
export function testParts(time: VirtualTime = new VirtualTime()): Parts {
  return {
    clock: time,
    timers: time,
    entropy: nodeEntropy,
    random: new SeededRandom(1),
    logger: silentLogger,
    metrics: new AgentMetrics(),
    environment: {},
  };
}
