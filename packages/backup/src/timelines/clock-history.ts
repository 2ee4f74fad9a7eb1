/**
 * What the clocks on the wall showed at each log time. The two are equal unless clocks were set back, after which the log time
 * is ahead until they have caught up (ADR 120). So a history lists only the exceptions.
 */

export interface ClockReading {
  readonly logMs: number;
  readonly wallMs: number;
}

export interface ClockSpan {
  /**
   * `shown`: the clocks ran evenly from one reading to the other. `unseen`: no shipper watched them, and they were right at
   * both ends. `unknown`: they were set, so no time in between has a state.
   */
  readonly kind: "shown" | "unseen" | "unknown";
  readonly from: ClockReading;
  readonly to: ClockReading;
}

export interface ClockHistory {
  /** The spans follow the log time, and do not overlap. */
  readonly spans: readonly ClockSpan[];
  readonly last: ClockReading;
}

interface TimeSpan {
  readonly fromMs: number;
  readonly toMs: number;
}

/** `lastGoodMs` is the latest earlier time that has exactly one log time. */
export type LogTimeSearch =
  | { readonly kind: "found"; readonly logMs: number }
  | { readonly kind: "skipped" | "repeated"; readonly lastGoodMs: number };

/** The history of an archive without marks. */
export const RIGHT_CLOCKS: ClockHistory = { spans: [], last: { logMs: 0, wallMs: 0 } };

/** The cluster takes clocks that differ by less to agree, and the delays of their readings look the same. */
const TOLERANCE_MS = 2_000;
/** The log time's lead shrinks by this part of the time that passes. */
const CATCH_UP_RATE = 0.1;
const MAX_SPANS = 32;

/** Adds a reading of the shipper that took the last one, `passedMs` later by its monotonic clock. */
export function withNextReading(history: ClockHistory, raw: ClockReading, passedMs: number): ClockHistory {
  const { last: from, spans } = history;
  const to = settled({ ...raw, logMs: Math.max(raw.logMs, from.logMs) }, from);
  if (Math.abs(to.wallMs - from.wallMs - passedMs) > TOLERANCE_MS) return added(history, { kind: "unknown", from, to });
  if (leadOf(from) === 0 && leadOf(to) === 0) return { spans, last: to };
  const previous = spans.at(-1);
  const continues = previous?.kind === "shown" && previous.to.logMs === from.logMs;
  if (!continues || leadOf(previous.from) === 0 || leadOf(from) === 0 || leadOf(to) === 0) {
    return added(history, { kind: "shown", from, to });
  }
  return { spans: spans.with(-1, { ...previous, to }), last: to };
}

/** Adds the first reading of a shipper to the history of the archive's newest mark, whose last entry has `lastEntryMs`. */
export function withFirstReading(
  earlier: { readonly clock: ClockHistory; readonly lastEntryMs: number } | undefined,
  raw: ClockReading,
): ClockHistory {
  if (earlier === undefined) {
    if (notableLeadOf(raw) === 0) return { spans: [], last: rightAt(raw.logMs) };
    // The clocks were set back before any shipper watched them.
    return { spans: [{ kind: "unknown", from: rightAt(0), to: raw }], last: raw };
  }
  // A node that starts again takes its log time from its last entry, and so forgets a lead that no entry has.
  const hasRestarted = raw.logMs < earlier.clock.last.logMs - TOLERANCE_MS;
  const history = hasRestarted ? cutAt(earlier.clock, Math.min(earlier.lastEntryMs, raw.logMs)) : earlier.clock;
  const from = history.last;
  const to = settled({ ...raw, logMs: Math.max(raw.logMs, from.logMs) }, from);
  if (leadOf(from) === 0 && leadOf(to) === 0) return added(history, { kind: "unseen", from, to });
  const expectedLeadMs = leadOf(from) - (to.wallMs - from.wallMs) * CATCH_UP_RATE;
  const isEven = to.wallMs >= from.wallMs && Math.abs(leadOf(to) - expectedLeadMs) <= TOLERANCE_MS;
  if (!isEven) return added(history, { kind: "unknown", from, to });
  // The log time stands still while a node is down. The next readings get a span of their own, which that does not bend.
  return added(added(history, { kind: "shown", from, to }), { kind: "shown", from: to, to });
}

/** How far the log time is ahead at a reading. A lead that clocks may have while they agree counts as none. */
export function notableLeadOf(reading: ClockReading): number {
  return leadOf(reading) > TOLERANCE_MS ? leadOf(reading) : 0;
}

/** The time on the wall at a log time. Where the clocks were set, it is the nearest one on the given side. */
export function wallTimeOf(history: ClockHistory, logMs: number, side: "before" | "after" = "before"): number {
  const pieces = piecesOf(history);
  const holds = ({ from, to }: ClockSpan): boolean => from.logMs <= logMs && logMs <= to.logMs;
  const piece = side === "before" ? pieces.find(holds) : pieces.findLast(holds);
  if (piece === undefined) return logMs;
  const { kind, from, to } = piece;
  if (kind === "unknown") return side === "before" && logMs < to.logMs ? from.wallMs : to.wallMs;
  return Math.ceil(interpolate(logMs, [from.logMs, to.logMs], [from.wallMs, to.wallMs]));
}

/**
 * The log time at which the clocks showed `wallMs`. A span that was watched counts before one that was not. A time after the
 * last reading has a log time after it too, even if clocks that were ahead have shown it before.
 */
export function logTimeOf(history: ClockHistory, wallMs: number): LogTimeSearch {
  if (wallMs > history.last.wallMs) return { kind: "found", logMs: wallMs + leadOf(history.last) };
  const known = piecesOf(history).filter(({ kind }) => kind !== "unknown");
  const holding = known.filter(({ from, to }) => from.wallMs <= wallMs && wallMs <= to.wallMs);
  const shown = holding.filter(({ kind }) => kind === "shown");
  const pieces = shown.length > 0 ? shown : holding;
  if (pieces.length === 0) {
    const endsMs = known.map(({ to }) => to.wallMs).filter((endMs) => endMs < wallMs);
    return { kind: "skipped", lastGoodMs: Math.max(0, ...endsMs) };
  }
  const timesMs = pieces.map(({ from, to }) =>
    Math.floor(interpolate(wallMs, [from.wallMs, to.wallMs], [from.logMs, to.logMs])),
  );
  const logMs = Math.max(...timesMs);
  if (logMs === Math.min(...timesMs)) return { kind: "found", logMs };
  return { kind: "repeated", lastGoodMs: Math.max(...pieces.map(({ from }) => from.wallMs)) - 1 };
}

/** The times on the wall that `logTimeOf` finds between two log times, the earliest first. */
export function wallSpansOf(history: ClockHistory, range: TimeSpan): TimeSpan[] {
  const ends = [wallTimeOf(history, range.fromMs, "after"), wallTimeOf(history, range.toMs)];
  const edges = history.spans.flatMap(({ from, to }) => [from.wallMs, to.wallMs]);
  const points = [...new Set([...ends, ...edges, history.last.wallMs])].sort((a, b) => a - b);
  // Between two neighbouring points, all times are alike.
  const parts = points.flatMap((pointMs, at) => [
    { fromMs: pointMs, toMs: pointMs },
    { fromMs: pointMs + 1, toMs: (points[at + 1] ?? 0) - 1 },
  ]);
  const isInRange = (wallMs: number): boolean => {
    const search = logTimeOf(history, wallMs);
    return search.kind === "found" && range.fromMs <= search.logMs && search.logMs <= range.toMs;
  };
  const spans: TimeSpan[] = [];
  for (const { fromMs, toMs } of parts) {
    if (fromMs > toMs || !isInRange(fromMs) || !isInRange(toMs)) continue;
    const previous = spans.at(-1)?.toMs === fromMs - 1 ? spans.pop() : undefined;
    spans.push({ fromMs: previous?.fromMs ?? fromMs, toMs });
  }
  return spans;
}

/** The spans, and between them those in which the clocks were right. The last piece goes on from the last reading. */
function piecesOf({ spans, last }: ClockHistory): ClockSpan[] {
  const pieces: ClockSpan[] = [];
  let reachedMs = 0;
  const rightUntil = (logMs: number): void => {
    if (logMs > reachedMs) pieces.push({ kind: "shown", from: rightAt(reachedMs), to: rightAt(logMs) });
  };
  for (const span of spans) {
    rightUntil(span.from.logMs);
    pieces.push(span);
    reachedMs = span.to.logMs;
  }
  rightUntil(last.logMs);
  const farMs = 2 ** 48;
  return [...pieces, { kind: "unseen", from: last, to: { logMs: farMs, wallMs: farMs - leadOf(last) } }];
}

/** Keeps the history short. Without an `unseen` span more times count as repeated, which is safe. */
function added({ spans: earlier }: ClockHistory, span: ClockSpan): ClockHistory {
  const spans = [...earlier, span];
  const [first, second] = spans;
  if (spans.length <= MAX_SPANS || first === undefined || second === undefined) return { spans, last: span.to };
  const unseen = earlier.findIndex(({ kind }) => kind === "unseen");
  const merged: ClockSpan = { kind: "unknown", from: first.from, to: second.to };
  return { spans: unseen >= 0 ? spans.toSpliced(unseen, 1) : spans.toSpliced(0, 2, merged), last: span.to };
}

function cutAt(history: ClockHistory, logMs: number): ClockHistory {
  const last = { logMs, wallMs: wallTimeOf(history, logMs) };
  const begun = history.spans.filter(({ from }) => from.logMs < logMs);
  return { spans: begun.map((span) => (span.to.logMs > logMs ? { ...span, to: last } : span)), last };
}

/** Ignores a small lead, unless it is the rest of a large one. */
function settled(reading: ClockReading, previous: ClockReading): ClockReading {
  return leadOf(reading) > (leadOf(previous) > 0 ? 0 : TOLERANCE_MS) ? reading : rightAt(reading.logMs);
}

function leadOf({ logMs, wallMs }: ClockReading): number {
  return logMs - wallMs;
}

function rightAt(timeMs: number): ClockReading {
  return { logMs: timeMs, wallMs: timeMs };
}

function interpolate(x: number, [x0, x1]: readonly [number, number], [y0, y1]: readonly [number, number]): number {
  if (x === x1) return y1;
  return x1 - x0 === y1 - y0 ? y0 + (x - x0) : y0 + ((x - x0) * (y1 - y0)) / (x1 - x0);
}
