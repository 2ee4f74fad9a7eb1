/** Divides long work in a request into steps. */
import type { RequestContext } from "@strongroom/logical";

/** Lets the worker serve other requests before it continues. */
export function nextTurn({ timers }: Pick<RequestContext, "timers">): Promise<void> {
  return new Promise((resolve) => (timers === undefined ? resolve() : timers.immediate(resolve)));
}
