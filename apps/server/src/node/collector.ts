import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

type Generations = "minor" | "major";
type Collect = (options: { readonly type: Generations }) => void;

/** Makes the contexts that are created from now on offer the collection. The flag belongs to all threads, so it stays set. */
export function exposeCollector(): void {
  setFlagsFromString("--expose-gc");
}

/** Returns a function that collects the calling thread's young or whole heap at the end of the turn. */
export function collector(): (type: Generations) => void {
  let gc: Collect | undefined;
  // Without a live tick, V8 discards the shape of Node's tick objects, and `nextTick` stays four times slower.
  return (type) =>
    process.nextTick(() => {
      gc ??= exposedCollector();
      gc({ type });
    });
}

/** Only the first collection sets the flag, because it invalidates the cached code of threads that still load. */
function exposedCollector(): Collect {
  exposeCollector();
  return runInNewContext("globalThis.gc") as Collect;
}
