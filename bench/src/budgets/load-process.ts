/** Runs one load of the greedy tenant, so that its own work is not part of the other tenant's latency. */
import { once, setMaxListeners } from "node:events";
import type { Target } from "./loads.ts";
import { SCENARIOS } from "./scenarios.ts";

export interface LoadOrder extends Target {
  readonly scenario: string;
}

process.send?.("ready");
const [order] = (await once(process, "message")) as [LoadOrder];
const stop = new AbortController();
setMaxListeners(0, stop.signal);
process.once("disconnect", () => stop.abort());
await SCENARIOS[order.scenario]?.run(order, stop.signal);
process.exit(0);
