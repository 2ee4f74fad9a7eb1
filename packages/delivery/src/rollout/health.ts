/** Waits until an instance has been healthy for long enough. */
import { linkedController } from "@strongroom/client/http";
import { type Clock, formatDuration, sleep, type Timers } from "@strongroom/runtime";
import type { GroupSettings, HealthProbe } from "./settings.ts";

const PAUSE_MS = 500;
const PROBE_MS_MAX = 10_000;

/** Resolves with undefined once every probe has passed for `minHealthyMs`. Otherwise it resolves with the reason. */
export async function awaitHealth(
  { clock, timers, probe }: { readonly clock: Clock; readonly timers: Timers; readonly probe: HealthProbe },
  { minHealthyMs, healthTimeoutMs }: GroupSettings,
  stopped: AbortSignal,
): Promise<string | undefined> {
  const endMs = clock.monotonicMs() + healthTimeoutMs;
  let healthySinceMs: number | undefined;
  let lastProblem = "the instance did not stay healthy";
  while (!stopped.aborted && clock.monotonicMs() < endMs) {
    const limit = linkedController(stopped);
    const cancel = timers.after(Math.min(PROBE_MS_MAX, healthTimeoutMs), () => limit.abort());
    const problem = await probe(limit.signal);
    cancel();
    limit.abort();
    const nowMs = clock.monotonicMs();
    lastProblem = problem ?? lastProblem;
    healthySinceMs = problem === undefined ? (healthySinceMs ?? nowMs) : undefined;
    const missingMs = (healthySinceMs ?? Number.POSITIVE_INFINITY) + minHealthyMs - nowMs;
    if (missingMs <= 0) return undefined;
    await sleep(timers, Math.ceil(Math.min(PAUSE_MS, missingMs)), stopped);
  }
  return `not healthy after ${formatDuration(Math.ceil(healthTimeoutMs / 1000))}: ${lastProblem}`;
}
