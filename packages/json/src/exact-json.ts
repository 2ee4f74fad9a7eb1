/**
 * JSON with exact numbers: a number that a double cannot represent (`9007199254740993`, `1.10`) keeps its source text,
 * so that the output equals what was stored. Uses ECMAScript's JSON source text access.
 */

interface RawJson {
  readonly rawJSON: string;
}

interface JsonWithSource {
  parse(
    text: string,
    reviver: (key: string, value: unknown, context: { readonly source?: string }) => unknown,
  ): unknown;
  rawJSON(text: string): RawJson;
  /** Older browsers lack it. */
  isRawJSON?(value: unknown): boolean;
}

const json = JSON as unknown as JsonWithSource;

/** Matches wherever a number may begin whose text could change: all but short integers. */
const INEXACT_NUMBER = /(?:^|[\s:,[])(?:-0|-?\d{16}|-?\d{1,15}[.eE])/;

/** Parses JSON without rounding its numbers. Throws a `SyntaxError` when `text` is not JSON. */
export function parseExactly(text: string): unknown {
  // A reviver makes parsing ten times slower.
  if (!INEXACT_NUMBER.test(text)) return JSON.parse(text);
  return json.parse(text, (_key, value, { source }) =>
    typeof value === "number" && source !== undefined && String(value) !== source ? json.rawJSON(source) : value,
  );
}

/** Returns the source text of a number that `parseExactly` kept, else undefined. */
export function exactSource(value: unknown): string | undefined {
  return isRaw(value) ? value.rawJSON : undefined;
}

/** JSON whose members are sorted, so that equal values have the same text. */
export function canonicalJson(value: unknown): string {
  return JSON.stringify(value, (_key, member: unknown) =>
    typeof member === "object" && member !== null && !Array.isArray(member) && !isRaw(member)
      ? Object.fromEntries(Object.entries(member).sort(([a], [b]) => (a < b ? -1 : 1)))
      : member,
  );
}

function isRaw(value: unknown): value is RawJson {
  return json.isRawJSON?.(value) === true;
}
