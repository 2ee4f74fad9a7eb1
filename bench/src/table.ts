/** Tables in Markdown, and for the terminal, where a long benchmark shows its rows as they arrive. */

type Cell = string | number;

const WIDTH_MIN = 10;

/** Prints the head, and returns a function that prints a row. Numbers below 100 keep one decimal unless they are whole. */
export function startTable(head: readonly string[]): (row: readonly Cell[]) => void {
  const widthOf = (column: number): number => Math.max(WIDTH_MIN, head[column]?.length ?? 0);
  const print = (row: readonly Cell[]): void => {
    process.stdout.write(`${row.map((cell, column) => textOf(cell).padStart(widthOf(column))).join("  ")}\n`);
  };
  process.stdout.write("\n");
  print(head);
  return print;
}

function textOf(cell: Cell): string {
  if (typeof cell === "string") return cell;
  return cell.toFixed(Number.isInteger(cell) || Math.abs(cell) >= 100 ? 0 : 1);
}

/** Formats a table for the manual. Numbers are rounded. */
export function markdownTable(head: readonly string[], rows: readonly (readonly Cell[])[]): string {
  const text = (cell: Cell): string => (typeof cell === "string" ? cell : Math.round(cell).toLocaleString("en"));
  const line = (cells: readonly Cell[]): string => `| ${cells.map(text).join(" | ")} |`;
  return [line(head), `|${"---|".repeat(head.length)}`, ...rows.map(line)].join("\n");
}
