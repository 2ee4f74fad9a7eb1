/** Compares counts with their limits, in words. */
import { type Counts, KINDS, OPERATIONS, type Operation } from "./counts.ts";

const GROWTH_MAX = 0.03;
const FUNCTIONS_LISTED = 15;

/** Names each count that is more than 3 % above its limit. The functions that grew follow each such operation. */
export function excesses(counts: Counts, limits: Counts): string[] {
  return OPERATIONS.flatMap((operation) => {
    const lines = KINDS.flatMap((kind) => {
      const [count, limit] = [countOf(counts.totals, kind, operation), countOf(limits.totals, kind, operation)];
      return count > limit * (1 + GROWTH_MAX) ? [`${operation}: ${count} ${kind}, and the limit is ${limit}`] : [];
    });
    return lines.length === 0 ? [] : [...lines, ...grownFunctions(counts, limits, operation)];
  });
}

/** Lists the functions whose calls grew most. */
export function grownFunctions(counts: Counts, limits: Counts, operation: Operation): string[] {
  return [...counts.functions]
    .map(([name, row]) => ({ name, growth: row[operation] - countOf(limits.functions, name, operation) }))
    .filter(({ growth }) => growth > 0)
    .sort((a, b) => b.growth - a.growth)
    .slice(0, FUNCTIONS_LISTED)
    .map(({ name, growth }) => `${`+${growth.toFixed(2)}`.padStart(10)}  ${name}`);
}

/** Returns a table of the counts, with their distance from the limits. */
export function table(counts: Counts, limits: Counts): string[] {
  const cell = (kind: string, operation: Operation): string => {
    const [count, limit] = [countOf(counts.totals, kind, operation), countOf(limits.totals, kind, operation)];
    if (count === limit) return String(count);
    if (limit === 0) return `${count} (was 0)`;
    return `${count} (${count > limit ? "+" : ""}${((count / limit - 1) * 100).toFixed(1)} %)`;
  };
  const line = (name: string, cells: readonly string[]) =>
    name.padEnd(16) + cells.map((text) => text.padStart(22)).join("");
  const row = (kind: string) => OPERATIONS.map((operation) => cell(kind, operation));
  return [line("", OPERATIONS), ...KINDS.map((kind) => line(kind, row(kind)))];
}

function countOf(rows: Counts["totals"], name: string, operation: Operation): number {
  return rows.get(name)?.[operation] ?? 0;
}
