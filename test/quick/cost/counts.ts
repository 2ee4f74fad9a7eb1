/** What is counted, and the files that hold the limits. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

export const OPERATIONS = ["read", "write", "login", "idle second"] as const;
export type Operation = (typeof OPERATIONS)[number];

export const KINDS = ["calls", "promises", "ciphers", "hashes", "gets", "syncs", "frames", "thread messages"] as const;
export type Kind = (typeof KINDS)[number];

/** The counts for one operation, by name. */
export type Row = Readonly<Record<Operation, number>>;

export interface Counts {
  /** A row for each kind. */
  readonly totals: ReadonlyMap<string, Row>;
  /** A row of calls for each function, named `FILE FUNCTION`. */
  readonly functions: ReadonlyMap<string, Row>;
}

const TOTALS_FILE = join(import.meta.dirname, "limits.tsv");
const FUNCTIONS_FILE = join(import.meta.dirname, "functions.tsv");

export function rowOf(count: (operation: Operation, column: number) => number): Row {
  return Object.fromEntries(OPERATIONS.map((operation, column) => [operation, count(operation, column)])) as Row;
}

export function readLimits(): Counts {
  return { totals: readTable(TOTALS_FILE), functions: readTable(FUNCTIONS_FILE) };
}

export function writeLimits({ totals, functions }: Counts): void {
  writeTable(TOTALS_FILE, "kind", totals);
  writeTable(FUNCTIONS_FILE, "function", functions);
}

function readTable(file: string): Map<string, Row> {
  const [, ...lines] = readFileSync(file, "utf8").trimEnd().split("\n");
  return new Map(
    lines
      .map((line) => line.split("\t"))
      .map(([name = "", ...cells]) => [name, rowOf((_, column) => Number(cells[column]))]),
  );
}

function writeTable(file: string, heading: string, rows: ReadonlyMap<string, Row>): void {
  const lines = [...rows].map(([name, row]) => [name, ...OPERATIONS.map((operation) => row[operation])]);
  writeFileSync(file, [[heading, ...OPERATIONS], ...lines].map((cells) => `${cells.join("\t")}\n`).join(""));
}
