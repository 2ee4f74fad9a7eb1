import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

type Generations = "minor" | "major";

/** Returns a function that collects the calling thread's young or whole heap at the end of the turn. */
export function collector(): (type: Generations) => void {
  // Contexts that are created from now on offer the collection. The flag belongs to all threads, so it stays set.
  setFlagsFromString("--expose-gc");
  let gc: ((options: { readonly type: Generations }) => void) | undefined;
  // Without a live tick, V8 discards the shape of Node's tick objects, and `nextTick` stays four times slower.
  return (type) =>
    process.nextTick(() => {
      gc ??= runInNewContext("globalThis.gc") as typeof gc;
      gc?.({ type });
    });
}
