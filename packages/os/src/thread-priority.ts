/** The priority of a thread that works in the background. */
import { constants, getPriority, setPriority } from "node:os";
import { orUndefined } from "@strongroom/runtime";
import { SYSTEM } from "./name.ts";

/**
 * Gives the calling thread about a tenth of a busy core. Only Linux has a priority for each thread, so elsewhere it does nothing.
 * A sandbox may refuse the call, and the thread then keeps its priority.
 */
export function lowerThreadPriority(): void {
  if (SYSTEM !== "linux") return;
  orUndefined(() => setPriority(Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL)));
}
