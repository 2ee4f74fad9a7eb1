/** Writes CSV (RFC 4180) whose cells stay text in a spreadsheet, since other clients chose their content. */

/** Spreadsheets take these for the start of a formula, also after white space and in their full-width forms. */
const FORMULA = /^(?:[\t\r\n]|\s*[=+\-@＝＋－＠])/;

/** Returns one record with its line break. */
export function csvLine(cells: readonly (string | number)[]): string {
  return `${cells.map((cell) => (typeof cell === "number" ? cell : quoted(cell))).join(",")}\r\n`;
}

/** Every text is quoted, because some programs also split at semicolons and tabs. */
function quoted(text: string): string {
  return `"${FORMULA.test(text) ? "'" : ""}${text.replaceAll('"', '""')}"`;
}
