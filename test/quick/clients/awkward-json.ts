/** JSON that JavaScript, Go or Python would change by default, for every client that reads a secret and writes it again. */
import fc from "fast-check";

/** The members of an object, each with its value as JSON. */
export type Members = readonly (readonly [key: string, json: string])[];

const NUMBERS = [
  "9007199254740993",
  "-9007199254740995",
  "12345678901234567890123",
  `1${"0".repeat(4400)}1`,
  "60.0",
  "0.10",
  "3.14159265358979323846",
  "1E3",
  "1e400",
  "1e-400",
  "-0",
  "-0.0",
  "5432",
];
const KEYS = [
  "__proto__",
  "constructor",
  "rawJSON",
  "toJSON",
  "toString",
  "hasOwnProperty",
  "length",
  "data",
  "7",
  "鍵",
];
const OTHERS = ["null", "true", "{}", "[]", '""', '"60.0"', '"€ \\":1e400,"', '{"rawJSON":"60.0"}'];

const { members, value } = fc.letrec<{ members: Members; value: string }>((tie) => ({
  members: fc.uniqueArray(fc.tuple(fc.constantFrom(...KEYS), tie("value")), { selector: ([key]) => key, maxLength: 5 }),
  value: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom(...NUMBERS),
    fc.stringMatching(/^-?(?:0|[1-9]\d{0,24})(?:\.\d{1,20})?(?:[eE][+-]?\d{1,3})?$/, { size: "max" }),
    fc.constantFrom(...OTHERS),
    fc.array(tie("value"), { maxLength: 3 }).map((items) => `[${items.join(",")}]`),
    tie("members").map(jsonOf),
  ),
}));

export const awkwardMembers: fc.Arbitrary<Members> = members;
export const awkwardValue: fc.Arbitrary<string> = value;

/** Each awkward key and value at the top and below it, so that even a few runs meet them all. */
export const ALL_AWKWARD: Members = [
  ...KEYS.map((key) => [key, jsonOf([[key, `[${NUMBERS[0]},60.0]`]])] as const),
  ...[...NUMBERS, ...OTHERS].map((json, i) => [`v${i}`, json] as const),
];

export function jsonOf(given: Members): string {
  return `{${[...new Map(given)].map(([key, json]) => `${JSON.stringify(key)}:${json}`).join(",")}}`;
}

/** A text that is equal for JSON with the same values and the same spelling of numbers. `path` leads into the JSON. */
export function spellingOf(json: string, ...path: readonly string[]): string {
  return described(json, path, (number) => number);
}

/** A text that is equal for JSON with the same values, however their numbers are spelt. */
export function valuesOf(json: string, ...path: readonly string[]): string {
  return described(json, path, (number) => {
    const [, sign, whole, fraction = "", power = "0"] = /^(-?)(\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(number) ?? [];
    let [digits, exponent] = [BigInt(whole + fraction), Number(power) - fraction.length];
    for (; digits !== 0n && digits % 10n === 0n; exponent++) digits /= 10n;
    return `${sign}${digits}e${digits === 0n ? 0 : exponent}`;
  });
}

/** Uses none of the product's code. */
function described(json: string, path: readonly string[], spell: (number: string) => string): string {
  const revive = (_key: string, each: unknown, context?: { readonly source?: string }): unknown =>
    typeof each === "number" ? Symbol(spell(context?.source ?? "")) : each;
  const text = (each: unknown): string => {
    if (typeof each === "symbol") return String(each.description);
    if (typeof each !== "object" || each === null) return JSON.stringify(each);
    if (Array.isArray(each)) return `[${each.map(text).join(",")}]`;
    const lines = Object.entries(each).map(([key, member]) => `${JSON.stringify(key)}:${text(member)}`);
    return `{${lines.sort().join(",\n")}}`;
  };
  return text(path.reduce((inner, key) => inner[key], JSON.parse(json, revive)));
}
