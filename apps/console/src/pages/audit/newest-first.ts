/** Reads a period of the audit trail from its end. */
import type { TrailPage } from "./trail.ts";

interface Period {
  readonly since: string;
  readonly until?: string;
}

const CROWDED = { node: "", kind: "cut", message: "one millisecond has more requests than a search can list" };

/** Yields pages that cover a period, the newest page first. It halves each period that does not fit a page. */
export async function* newestFirst(
  search: (period: Period) => Promise<TrailPage>,
  period: Period,
): AsyncGenerator<TrailPage> {
  const page = await search(period);
  const [first] = page.requests;
  if (first === undefined || (page.next === "" && page.gaps.every(({ kind }) => kind !== "cut"))) {
    yield page;
    return;
  }
  const untilMs = Date.parse(page.until);
  const middleMs = Math.floor((Date.parse(first.time) + untilMs) / 2);
  const at = (ms: number): string => new Date(ms).toISOString();
  if (middleMs < untilMs) {
    yield* newestFirst(search, { since: at(middleMs + 1), until: page.until });
    yield* newestFirst(search, { since: period.since, until: at(middleMs) });
    return;
  }
  yield { ...page, gaps: [...page.gaps.filter(({ kind }) => kind !== "cut"), CROWDED] };
  if (period.since !== page.until) yield* newestFirst(search, { since: period.since, until: at(untilMs - 1) });
}
