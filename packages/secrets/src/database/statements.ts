/**
 * The statements of a role: reads them as clients write them, and fills their placeholders. A value is quoted for the place
 * where its placeholder stands, so it can neither end a literal nor change what the database reads.
 */
import { invalid } from "@strongroom/logical";
import { orUndefined } from "@strongroom/runtime";
import type { DatabaseUser } from "./driver.ts";
import { type Region, type SqlDialect, sqlRegions } from "./sql-regions.ts";

/** The values of placeholders by name. A value is undefined if the user has another kind of credential. */
export type StatementValues = ReadonlyMap<string, string | undefined>;

const PLACEHOLDER = /\{\{\s*(\w+)\s*\}\}/g;
const WORD = /[\w\u0080-\uffff]/;
const IDENTIFIERS: ReadonlySet<string> = new Set(["name", "username"]);

/**
 * Single statements without blanks around them. Each text holds statements separated by `;`, a JSON array of such texts, or
 * the base64 of either. Returns `fallback` if they hold no statement.
 */
export function readStatements(texts: readonly string[], dialect: SqlDialect, ...fallback: string[]): string[] {
  const statements = unpackTexts(texts).flatMap((text) => splitSql(text, dialect));
  return statements.length > 0 ? statements : fallback;
}

/** Replaces each text that is a JSON array of strings, or base64, by what it contains. */
export function unpackTexts(texts: readonly string[]): string[] {
  return texts.flatMap((text) => {
    const plain = decodeBase64(text) ?? text;
    return parseStrings(plain) ?? [plain];
  });
}

/** True if a statement has a placeholder for the user's name. */
export function namesUser(texts: readonly string[]): boolean {
  return placeholdersIn(texts).some((name) => IDENTIFIERS.has(name));
}

/** The names of the placeholders in the statements, known or not. */
export function placeholdersIn(texts: readonly string[]): readonly string[] {
  return unpackTexts(texts).flatMap((text) => [...text.matchAll(PLACEHOLDER)].map(([, name = ""]) => name));
}

/** The values of `{{name}}`, `{{username}}`, `{{password}}`, `{{public_key}}` and `{{expiration}}`, as far as the user has them. */
export function statementValues(user: DatabaseUser): StatementValues {
  const values = new Map<string, string | undefined>([
    ["name", user.username],
    ["username", user.username],
  ]);
  if (user.credential !== undefined) {
    const { type, value } = user.credential;
    values.set("password", type === "password" ? value : undefined);
    values.set("public_key", type === "rsa_private_key" ? value : undefined);
  }
  if (user.expiresAtMs !== undefined) {
    const [date, time = ""] = new Date(user.expiresAtMs).toISOString().split("T");
    values.set("expiration", `${date} ${time.slice(0, 8)}+0000`);
  }
  return values;
}

/**
 * The statement with its values. A placeholder outside of quotes becomes a quoted identifier (`{{name}}`, `{{username}}`)
 * or a string. One in a comment, or without a value, stays. Throws `LogicalError` where a value cannot be quoted.
 */
export function fillStatement(statement: string, values: StatementValues, dialect: SqlDialect): string {
  return sqlRegions(statement, dialect)
    .map((region) => fillRegion(region, statement, values, dialect))
    .join("");
}

function fillRegion(region: Region, statement: string, values: StatementValues, dialect: SqlDialect): string {
  const fill = (quote: (value: string, name: string, offset: number, length: number) => string): string =>
    region.text.replace(PLACEHOLDER, (placeholder, name: string, offset: number) => {
      if (!values.has(name)) return placeholder;
      const value = values.get(name);
      if (value === undefined) throw invalid(`the role's credential_type has no value for {{${name}}}`);
      if (value.includes("\0") || !value.isWellFormed()) {
        throw invalid(`the value of {{${name}}} contains a character that SQL cannot hold`);
      }
      return quote(value, name, offset, placeholder.length);
    });
  switch (region.kind) {
    case "comment":
      return region.text;
    case "quoted":
      return fill((value) => escapeValue(value, region.quote, region.escapes));
    case "dollar":
      return fillDollar(region, values, dialect, fill);
    case "code":
      return fill((value, name, offset, length) => {
        const start = region.start + offset;
        return fillBare(value, name, [statement[start - 1] ?? "", statement[start + length] ?? ""], dialect);
      });
    case "unicode":
    case "conditional":
      return fill((_value, name) => {
        const place = region.kind === "unicode" ? "a U& literal" : "a /*! comment";
        throw invalid(`{{${name}}} cannot stand in ${place} of a statement`);
      });
  }
}

function escapeValue(value: string, quote: string, escapes: boolean): string {
  const doubled = value.replaceAll(quote, quote + quote);
  return escapes ? doubled.replaceAll("\\", "\\\\") : doubled;
}

function fillBare(value: string, name: string, around: readonly [string, string], dialect: SqlDialect): string {
  const [before, after] = around;
  const inWord = WORD.test(before + after);
  if (/["'`{}$&\\]/.test(before + after) || (inWord && !(WORD.test(before) ? /^\w+$/ : /^[A-Za-z_]\w*$/).test(value))) {
    throw invalid(`put {{${name}}} of the statement into quotes, with the text beside it`);
  }
  if (inWord) return value;
  const identifierQuote = dialect.family === "mysql" ? "`" : '"';
  const quote = IDENTIFIERS.has(name) ? identifierQuote : "'";
  return quote + escapeValue(value, quote, quote === "'" && dialect.singleQuotesEscape) + quote;
}

/**
 * A dollar quote with blanks or quotes in it is the body of a function or of `DO`, so its placeholders are quoted for
 * their place in that code. The tag changes if a value contains it. CQL has no other tags, and gets single quotes instead.
 */
function fillDollar(
  region: Region,
  values: StatementValues,
  dialect: SqlDialect,
  fill: (quote: (value: string) => string) => string,
): string {
  const tag = region.quote;
  const closed = region.text.length >= 2 * tag.length && region.text.endsWith(tag);
  const body = region.text.slice(tag.length, closed ? -tag.length : undefined);
  const isCode = dialect.family !== "cql" && /[\s'"]/.test(body.replace(PLACEHOLDER, ""));
  const filled = isCode
    ? fillStatement(body, values, dialect)
    : fill((value) => value).slice(tag.length, closed ? -tag.length : undefined);
  if (dialect.family === "cql") return closed ? ` '${escapeValue(filled, "'", false)}' ` : region.text;
  let safe = tag;
  for (let n = 0; (filled + safe).indexOf(safe) !== filled.length; n += 1) safe = `$q${n}$`;
  return safe + filled + (closed ? safe : "");
}

/** Drops statements of which only blanks and comments are left: MySQL refuses them. */
function splitSql(sql: string, dialect: SqlDialect): string[] {
  const statements = [{ text: "", empty: true }];
  for (const { kind, text } of sqlRegions(sql, dialect)) {
    for (const [n, part] of (kind === "code" ? text.split(";") : [text]).entries()) {
      if (n > 0) statements.push({ text: "", empty: true });
      const last = statements.at(-1);
      if (last === undefined) continue;
      last.text += part;
      last.empty &&= kind === "comment" || part.trim() === "";
    }
  }
  return statements.filter(({ empty }) => !empty).map(({ text }) => text.trim());
}

function decodeBase64(text: string): string | undefined {
  const compact = text.trim().replaceAll(/[\r\n]/g, "");
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(compact) || compact.length % 4 !== 0) return undefined;
  const decoded = orUndefined(() => new TextDecoder("utf-8", { fatal: true }).decode(Buffer.from(compact, "base64")));
  return decoded === undefined || /[^\P{Cc}\s]/u.test(decoded) ? undefined : decoded;
}

function parseStrings(text: string): string[] | undefined {
  if (!text.trim().startsWith("[")) return undefined;
  const parsed: unknown = orUndefined(() => JSON.parse(text));
  return Array.isArray(parsed) && parsed.every((item) => typeof item === "string") ? parsed : undefined;
}
