import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

const COLLECTIONS = {
  minor: { type: "minor" },
  major: { type: "major" },
  /** Also moves the objects together, and returns the free pages of both generations. It takes about twice as long. */
  compacting: { type: "major", flavor: "last-resort" },
} as const;

type Collection = keyof typeof COLLECTIONS;
type Collect = (options: (typeof COLLECTIONS)[Collection]) => void;

/** Makes the contexts that are created from now on offer the collection. The flag belongs to all threads, so it stays set. */
export function exposeCollector(): void {
  setFlagsFromString("--expose-gc");
}

/** Returns a function that collects the calling thread's young or whole heap at the end of the turn. */
export function collector(): (kind: Collection) => void {
  let gc: Collect | undefined;
  // Without a live tick, V8 discards the shape of Node's tick objects, and `nextTick` stays four times slower.
  return (kind) =>
    process.nextTick(() => {
      gc ??= exposedCollector();
      gc(COLLECTIONS[kind]);
    });
}

/** Only the first collection sets the flag, because it invalidates the cached code of threads that still load. */
function exposedCollector(): Collect {
  exposeCollector();
  return runInNewContext("globalThis.gc") as Collect;
}
