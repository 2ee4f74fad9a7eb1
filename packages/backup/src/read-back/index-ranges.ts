/** Sets of log indexes, as sorted ranges that neither overlap nor touch. */

/** The first and the last index. */
export type IndexRange = readonly [first: number, last: number];
export type IndexRanges = readonly IndexRange[];

export function withRange(ranges: IndexRanges, [first, last]: IndexRange): IndexRanges {
  if (first > last) return ranges;
  const touching = ranges.filter(([from, to]) => from <= last + 1 && to >= first - 1);
  const joined: IndexRange = [Math.min(first, touching[0]?.[0] ?? first), Math.max(last, touching.at(-1)?.[1] ?? last)];
  return [...ranges.filter(([, to]) => to < first - 1), joined, ...ranges.filter(([from]) => from > last + 1)];
}

export function withoutRange(ranges: IndexRanges, [first, last]: IndexRange): IndexRanges {
  return ranges
    .flatMap(([from, to]): IndexRange[] => [
      [from, Math.min(to, first - 1)],
      [Math.max(from, last + 1), to],
    ])
    .filter(([from, to]) => from <= to);
}

export function difference(ranges: IndexRanges, removed: IndexRanges): IndexRanges {
  return removed.reduce(withoutRange, ranges);
}

export function covers(ranges: IndexRanges, [first, last]: IndexRange): boolean {
  return ranges.some(([from, to]) => from <= first && last <= to);
}
