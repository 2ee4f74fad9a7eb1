/** Resolves a moment for a running cluster, which can have its archive catch up with a time that has just passed. */
import { type Moment, MomentRefusedError, resolveMoment } from "@strongroom/backup";
import type { CoreServices } from "@strongroom/core/endpoint";
import { sleep } from "@strongroom/runtime";
import type { ScheduleStore } from "./schedule-store.ts";

/** Twice the time within which a write is archived. */
const CATCH_UP_MS = 10_000;
/** A client whose clock is this little ahead means a time that has just passed. */
const CLIENT_LEAD_MS = 2_000;
const LOOK_EVERY_MS = 400;

/** Throws like `resolveMoment`. The default of `timeline` is the cluster's own. */
export async function resolveLiveMoment(
  { dependencies: { store }, loadedSnapshots }: Pick<CoreServices, "dependencies" | "loadedSnapshots">,
  place: ScheduleStore,
  asked: { readonly timeline: string | undefined; readonly untilMs: number | undefined; readonly signal: AbortSignal },
): Promise<Moment> {
  const { timeline = place.timeline, untilMs, signal } = asked;
  const resolve = async () =>
    resolveMoment(await place.archive(), { timeline, untilMs, nowMs: store.presentMs() }, signal);
  const mayCatchUp = place.hasLog && place.timeline.startsWith(timeline);
  const earlyMs = (untilMs ?? 0) - store.presentMs();
  if (earlyMs > 0 && earlyMs <= CLIENT_LEAD_MS) await sleep(store.timers, earlyMs + 1, signal);
  const deadlineMs = store.clock.monotonicMs() + CATCH_UP_MS;
  for (let hasAnnounced = false; ; await sleep(store.timers, LOOK_EVERY_MS, signal)) {
    try {
      return await resolve();
    } catch (error) {
      const isPending = mayCatchUp && error instanceof MomentRefusedError && error.reason === "incomplete";
      if (!isPending || signal.aborted || store.clock.monotonicMs() > deadlineMs) throw error;
    }
    if (!hasAnnounced) await loadedSnapshots.announceLoad();
    hasAnnounced = true;
  }
}
