/**
 * Divides SQL into code, quoted text and comments, so that statements can be split at `;` and filled with values without a
 * parser of the whole language.
 */

/** What differs between databases in quotes and comments. */
export interface SqlDialect {
  /** A backslash escapes the next character in `'…'`. */
  readonly singleQuotesEscape: boolean;
  /** A backslash escapes the next character in `"…"`. */
  readonly doubleQuotesEscape: boolean;
  /**
   * PostgreSQL has `$tag$…$tag$`, `E'…'`, `U&'…'` and nested comments. MySQL has backticks, `#` and versioned comments.
   * Cassandra's CQL has `$$…$$` and `//`.
   */
  readonly family: "postgresql" | "mysql" | "cql";
}

/** Needs `standard_conforming_strings = on`, the default of the server. */
export const POSTGRESQL: SqlDialect = { singleQuotesEscape: false, doubleQuotesEscape: false, family: "postgresql" };

/** The dialect of MySQL, for an `sql_mode` with neither `ANSI_QUOTES` nor `NO_BACKSLASH_ESCAPES`. */
export const MYSQL: SqlDialect = { singleQuotesEscape: true, doubleQuotesEscape: true, family: "mysql" };

export const CQL: SqlDialect = { ...POSTGRESQL, family: "cql" };

export interface Region {
  /** `conditional`: code of MySQL that only some versions run. `unicode`: `U&'…'` and `U&"…"`. */
  readonly kind: "code" | "quoted" | "unicode" | "dollar" | "comment" | "conditional";
  /** Where the region begins in the statement. */
  readonly start: number;
  /** With its quotes. */
  readonly text: string;
  /** The quote or the dollar tag. Empty for code and comments. */
  readonly quote: string;
  /** A backslash escapes the next character. */
  readonly escapes: boolean;
}

const WORD = /[\w$\u0080-\uffff]/;

/** The regions in order. Their texts together are `sql`. An open quote or comment reaches to the end. */
export function sqlRegions(sql: string, dialect: SqlDialect): Region[] {
  const regions: Region[] = [];
  let codeStart = 0;
  let at = 0;
  while (at < sql.length) {
    const region = regionAt(sql, at, dialect, regions, codeStart);
    if (region === undefined) {
      at += 1;
      continue;
    }
    if (codeStart < at) regions.push(code(sql, codeStart, at));
    regions.push(region);
    at += region.text.length;
    codeStart = at;
  }
  if (codeStart < at) regions.push(code(sql, codeStart, at));
  return regions;
}

function code(sql: string, start: number, end: number): Region {
  return { kind: "code", start, text: sql.slice(start, end), quote: "", escapes: false };
}

/** The quoted text or comment that begins at `start`, if one does. */
function regionAt(
  sql: string,
  start: number,
  dialect: SqlDialect,
  before: readonly Region[],
  codeStart: number,
): Region | undefined {
  const quote = sql[start] ?? "";
  const { family } = dialect;
  if (quote === "'" || quote === '"' || (quote === "`" && family === "mysql")) {
    const prefix = family === "postgresql" ? sql.slice(Math.max(codeStart, start - 3), start) : "";
    const escapes =
      quote === "'"
        ? dialect.singleQuotesEscape ||
          /(^|[^\w$\u0080-\uffff])e$/i.test(prefix) ||
          continues(before, sql, codeStart, start)
        : quote === '"' && dialect.doubleQuotesEscape;
    const kind = /(^|[^\w$\u0080-\uffff])u&$/i.test(prefix) ? "unicode" : "quoted";
    return { kind, start, text: sql.slice(start, quoteEnd(sql, start, escapes)), quote, escapes };
  }
  const mayBeTag =
    family === "cql" ? sql[start + 1] === "$" : family === "postgresql" && !WORD.test(sql[start - 1] ?? "");
  if (quote === "$" && mayBeTag) {
    const tag = /^\$([A-Za-z_\u0080-\uffff][\w\u0080-\uffff]*)?\$/.exec(sql.slice(start, start + 130))?.[0];
    if (tag === undefined) return undefined;
    const close = sql.indexOf(tag, start + tag.length);
    const text = sql.slice(start, close < 0 ? sql.length : close + tag.length);
    return { kind: "dollar", start, text, quote: tag, escapes: false };
  }
  const end = commentEnd(sql, start, dialect);
  if (end === undefined) return undefined;
  const text = sql.slice(start, end);
  const kind = family === "mysql" && /^\/\*M?!/.test(text) ? "conditional" : "comment";
  return { kind, start, text, quote: "", escapes: false };
}

/** Whether a literal of PostgreSQL goes on with the rules of the one before it, from which only blanks and comments separate it. */
function continues(before: readonly Region[], sql: string, codeStart: number, start: number): boolean {
  if (sql.slice(codeStart, start).trim() !== "") return false;
  const last = before.findLast(({ kind, text }) => kind !== "comment" && text.trim() !== "");
  return last?.kind === "quoted" && last.quote === "'" && last.escapes;
}

/** A doubled quote ends the text and begins it again, which is the same for our purpose as one that goes on. */
function quoteEnd(sql: string, start: number, escapes: boolean): number {
  for (let at = start + 1; at < sql.length; at += 1) {
    if (escapes && sql[at] === "\\") at += 1;
    else if (sql[at] === sql[start]) {
      if (sql[at + 1] !== sql[start]) return at + 1;
      at += 1;
    }
  }
  return sql.length;
}

function commentEnd(sql: string, start: number, { family }: SqlDialect): number | undefined {
  const two = sql.slice(start, start + 2);
  if (two === "/*") return blockEnd(sql, start, family === "postgresql");
  const line =
    family !== "mysql"
      ? two === "--" || (family === "cql" && two === "//")
      : sql[start] === "#" || /^--([\s\p{Cc}]|$)/u.test(sql.slice(start, start + 3));
  if (!line) return undefined;
  const length = sql.slice(start).search(family === "mysql" ? /\n/ : /[\r\n]/);
  return length < 0 ? sql.length : start + length;
}

function blockEnd(sql: string, start: number, nested: boolean): number {
  let depth = 1;
  for (let at = start + 2; at < sql.length; at += 1) {
    const two = sql.slice(at, at + 2);
    if (two === "*/") depth -= 1;
    else if (two === "/*" && nested) depth += 1;
    else continue;
    at += 1;
    if (depth === 0) return at + 1;
  }
  return sql.length;
}
