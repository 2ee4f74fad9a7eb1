/** Runs one load of the greedy tenant, so that its own work is not part of the other tenant's latency. */
import { once, setMaxListeners } from "node:events";
import { LOADS, type Scenario, type Target } from "./loads.ts";

export interface LoadOrder extends Target {
  readonly scenario: Scenario;
}

process.send?.("ready");
const [order] = (await once(process, "message")) as [LoadOrder];
const stop = new AbortController();
setMaxListeners(0, stop.signal);
process.once("disconnect", () => stop.abort());
await LOADS[order.scenario](order, stop.signal);
process.exit(0);
