/** Remembers the tables of fields on one page, so that a later endpoint refers to the rows that it shares with them. */
import { code, linkTo } from "./markdown.ts";

/** The cells of a field. The first is its name. */
type Row = readonly string[];

/** Fewer rows are repeated, since a link would save nothing. */
const SHARED_ROWS_MIN = 4;

export class PrintedFields {
  readonly #rowsByPath = new Map<string, ReadonlySet<string>>();

  /** Returns the rows that the endpoint must print, and a sentence for each earlier table that has others of them. */
  add(path: string, rows: readonly Row[]): { own: readonly Row[]; references: string[] } {
    const references: string[] = [];
    let own = rows;
    for (let best = this.#largestOverlap(own); best !== undefined; best = this.#largestOverlap(own)) {
      const { source, shared } = best;
      references.push(`Fields as in ${linkTo(code(source))}: ${shared.map(([name]) => name).join(", ")}.`);
      own = own.filter((row) => !shared.includes(row));
    }
    this.#rowsByPath.set(path, new Set(own.map(keyOf)));
    return { own, references };
  }

  #largestOverlap(rows: readonly Row[]): { source: string; shared: Row[] } | undefined {
    return [...this.#rowsByPath]
      .map(([source, printed]) => ({ source, shared: rows.filter((row) => printed.has(keyOf(row))) }))
      .filter(({ shared }) => shared.length >= SHARED_ROWS_MIN)
      .toSorted((a, b) => b.shared.length - a.shared.length)[0];
  }
}

function keyOf(row: Row): string {
  return JSON.stringify(row);
}
