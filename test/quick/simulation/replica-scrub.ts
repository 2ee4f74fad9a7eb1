/**
 * The scrubs of one process, as far as the key filter sees them. A pass reads the table as of its last flush, in slices,
 * while the replica continues to apply. A restart or a snapshot begins with a filter that knows nothing.
 */
import { decodeAppliedIndex, REPLICA_STATE_KEY } from "@strongroom/cluster";
import { latin1 } from "@strongroom/runtime";
import { FIRST_REPLICATED_KIND, mapKey } from "@strongroom/storage";
import type { ReplicaProcess } from "./replica-process.ts";
import type { ReplicaWorld } from "./replica-world.ts";

const ROWS_PER_SLICE = 128;
const MAX_PAUSE_MS = 40;
const ABANDONED_PERCENT = 5;

/** Runs one pass after the other until the process ends. */
export function keepScrubbing(world: ReplicaWorld, process: ReplicaProcess): void {
  const { choices, swarm, tally } = world;
  if (swarm.maxScrubPauseMs === 0) return;
  const plan = (): void => process.later(1 + choices.below(swarm.maxScrubPauseMs), begin);
  const begin = (): void => {
    const { keyScan } = process.state;
    const image = process.table.flushedRows();
    const own = image.get(mapKey(REPLICA_STATE_KEY));
    if (own === undefined) {
      plan();
      return;
    }
    const index = decodeAppliedIndex(own);
    const keys = [...image.keys()].filter((key) => key.charCodeAt(0) >= FIRST_REPLICATED_KIND);
    const slice = (): void => {
      for (const key of keys.splice(0, ROWS_PER_SLICE)) keyScan.found(latin1(key));
      if (choices.chance(ABANDONED_PERCENT)) {
        tally.mark("scrub abandoned");
        plan();
      } else if (keys.length > 0) process.later(choices.below(MAX_PAUSE_MS), slice);
      else {
        keyScan.completed(index);
        tally.mark(index < process.state.appliedIndex ? "scrub behind the state" : "scrub of the whole state");
        plan();
      }
    };
    slice();
  };
  plan();
}
