/** The times that several windows cover, and those between them. */
import type { RestoreWindow } from "../log/restore-window.ts";
import type { TimelineWindow } from "../timelines/restore-windows.ts";

/** Joins the windows that overlap or touch. The oldest comes first. */
export function mergedSpans(windows: readonly RestoreWindow[]): RestoreWindow[] {
  const spans: RestoreWindow[] = [];
  for (const { fromMs, toMs } of windows.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const last = spans.at(-1);
    if (last === undefined || fromMs > last.toMs + 1) spans.push({ fromMs, toMs });
    else spans.splice(-1, 1, { fromMs: last.fromMs, toMs: Math.max(last.toMs, toMs) });
  }
  return spans;
}

/** Each gap reaches from the end of a span to the start of the next. */
export function gapsBetween(spans: readonly RestoreWindow[]): RestoreWindow[] {
  return spans.slice(1).map(({ fromMs }, at) => ({ fromMs: spans[at]?.toMs ?? fromMs, toMs: fromMs }));
}

/** Joins the windows that begin with one backup: only clocks that were set keep them apart, and one replay passes them all. */
export function wholeRuns(windows: readonly TimelineWindow[]): TimelineWindow[] {
  const runs = new Map<string, TimelineWindow>();
  for (const window of windows) {
    const key = `${window.owner} ${window.backup}`;
    const first = runs.get(key) ?? window;
    runs.set(key, { ...first, toMs: Math.max(first.toMs, window.toMs) });
  }
  return [...runs.values()];
}
