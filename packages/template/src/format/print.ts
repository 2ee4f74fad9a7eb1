/** Prints values as Go's package `fmt` does, including its notes on wrong verbs such as `%!d(string=a)`. */
import type { Budget } from "@strongroom/runtime";
import { bytesOf, textOf } from "../values/text.ts";
import { deeper, isList, JsonNumber, Struct, sortedEntries, typeName, type Value } from "../values/value.ts";
import { formatBinaryFloat, formatFloat } from "./numbers.ts";
import { quote } from "./quote.ts";

interface Directive {
  readonly verb: string;
  readonly flags: string;
  readonly width: number;
  readonly precision: number | undefined;
}

const PLAIN: Directive = { verb: "v", flags: "", width: 0, precision: undefined };
const MAX_WIDTH = 1_000_000;

/** Prints a value as `%v` does. */
export function print(value: Value, budget: Budget): string {
  return typeof value === "string" ? value : format(value, PLAIN, budget, 0);
}

/** Joins values as `fmt.Sprint` does: with a space between two of which neither is a string. */
export function sprint(values: readonly Value[], budget: Budget): string {
  const isText = (value: Value | undefined): boolean => typeof value === "string" || value instanceof JsonNumber;
  return values
    .map((value, i) => (i === 0 || isText(value) || isText(values[i - 1]) ? "" : " ") + print(value, budget))
    .join("");
}

const DIRECTIVE = /%([-+# 0]*)(?:\[(\d+)\])?(\*|\d+)?(?:(\.)(?:\[(\d+)\])?(\*|\d+)?)?(?:\[(\d+)\])?(.?)/gsu;

export function sprintf(layout: string, values: readonly Value[], budget: Budget): string {
  let next = 0;
  let reordered = false;
  const text = layout.replace(DIRECTIVE, (_all, ...groups: (string | undefined)[]) => {
    const [given = "", widthIndex, widthText, dot, precisionIndex, precisionText, verbIndex, verb = ""] = groups;
    let notes = "";
    let badIndex = false;
    reordered ||= (widthIndex ?? precisionIndex ?? verbIndex) !== undefined;
    const seek = (index: string | undefined): void => {
      if (index === undefined) return;
      if (Number(index) >= 1 && Number(index) <= values.length) next = Number(index) - 1;
      else badIndex = true;
    };
    const size = (digits: string | undefined, note: string): number | undefined => {
      if (digits === undefined) return undefined;
      const value = digits === "*" ? values[next++] : Number(digits);
      if ((digits !== "*" || typeof value === "bigint") && Math.abs(Number(value)) <= MAX_WIDTH) return Number(value);
      notes += note;
      return undefined;
    };
    seek(widthIndex);
    const width = size(widthText, "%!(BADWIDTH)") ?? 0;
    seek(precisionIndex);
    const precision = dot === undefined ? undefined : size(precisionText ?? "0", "%!(BADPREC)");
    seek(verbIndex);
    budget.spend(1, Math.abs(width));
    if (verb === "") return `${notes}%!(NOVERB)`;
    if (verb === "%") return `${notes}%`;
    if (badIndex) return `${notes}%!${verb}(BADINDEX)`;
    const value = values[next];
    if (value === undefined) return `${notes}%!${verb}(MISSING)`;
    next++;
    const flags = width < 0 ? `${given}-` : given;
    const directive = { verb, flags, width: Math.abs(width), precision: (precision ?? 0) < 0 ? undefined : precision };
    return notes + format(value, directive, budget, 0);
  });
  if (reordered || next >= values.length) return text;
  return `${text}%!(EXTRA ${values
    .slice(next)
    .map((value) => typed(value, PLAIN, budget))
    .join(", ")})`;
}

function typed(value: Value, directive: Directive, budget: Budget): string {
  return value === null ? "<nil>" : `${typeName(value)}=${format(value, { ...directive, verb: "v" }, budget, 0)}`;
}

function format(value: Value, directive: Directive, budget: Budget, depth: number): string {
  const { verb, flags, width, precision } = directive;
  const isNumber = typeof value === "number" || typeof value === "bigint";
  const length = typeof value === "string" ? value.length : value instanceof JsonNumber ? value.text.length : 0;
  budget.spend(1, width + length + (isNumber ? (precision ?? 0) : 0));
  if (verb === "T") return pad(typeName(value), directive);
  const goSyntax = verb === "v" && flags.includes("#");
  const member = (item: Value): string => format(item, directive, budget, deeper(depth));
  const wrap = (open: string, items: readonly string[], close: string): string =>
    goSyntax ? `${typeName(value)}{${items.join(", ")}}` : open + items.join(" ") + close;
  if (value === null && depth > 0) return goSyntax ? "interface {}(nil)" : "<nil>";
  if (isList(value)) return wrap("[", value.map(member), "]");
  if (value instanceof Uint8Array && !"sqxX".includes(verb)) {
    return wrap(
      "[",
      Array.from(value, (byte) => member(BigInt(byte))),
      "]",
    );
  }
  if (value instanceof Map) {
    return wrap(
      "map[",
      sortedEntries(value).map(([key, item]) => `${member(key)}:${member(item)}`),
      "]",
    );
  }
  if (value instanceof Struct) {
    const text = value.text();
    if (text !== undefined) return member(text);
    const named = goSyntax || (verb === "v" && flags.includes("+"));
    return wrap(
      "{",
      [...value.fields].map(([name, item]) => (named ? `${name}:` : "") + member(item)),
      "}",
    );
  }
  // With %v, these two flags select a notation and do not apply to the number or the string.
  const own = verb === "v" ? { ...directive, flags: flags.replace(/[+#]/g, "") } : directive;
  return scalar(value, own, goSyntax) ?? `%!${verb}(${value === null ? "<nil>" : wrongVerb(value, own)})`;
}

type Scalar = null | boolean | string | bigint | number | JsonNumber | Uint8Array;

function wrongVerb(value: Scalar, directive: Directive): string {
  return `${typeName(value)}=${scalar(value, { ...directive, verb: "v" }, false)}`;
}

/** Returns `undefined` if the verb does not apply to the type. */
function scalar(value: Scalar, directive: Directive, goSyntax: boolean): string | undefined {
  const { verb } = directive;
  if (value === null) return verb === "v" ? pad("<nil>", directive) : undefined;
  if (typeof value === "boolean") return "vt".includes(verb) ? pad(String(value), directive) : undefined;
  if (typeof value === "bigint") return formatInteger(value, directive);
  if (typeof value === "number") return formatReal(value, directive);
  const text = typeof value === "string" ? value : value instanceof JsonNumber ? value.text : textOf(value);
  return formatText(text, goSyntax ? { ...directive, verb: "q" } : directive);
}

function formatText(text: string, directive: Directive): string | undefined {
  const { verb, flags, precision } = directive;
  if (verb === "x" || verb === "X") {
    const digits = bytesOf(text).subarray(0, precision).toString("hex");
    const parts = flags.includes(" ") ? (digits.match(/../g) ?? []) : digits === "" ? [] : [digits];
    const shown = parts.map((part) => (flags.includes("#") ? `0x${part}` : part)).join(" ");
    return pad(verb === "X" ? shown.toUpperCase() : shown, directive);
  }
  const cut = precision === undefined ? text : Array.from(text).slice(0, precision).join("");
  if (verb === "s" || verb === "v") return pad(cut, directive);
  if (verb !== "q") return undefined;
  const raw = flags.includes("#") && !/[^\t -_a-~\x80-\ufefe\uff00-\uffff]/.test(cut) && cut.isWellFormed();
  return pad(raw ? `\`${cut}\`` : quote(cut, { ascii: flags.includes("+") }), directive);
}

const BASES: Readonly<Record<string, number>> = { v: 10, d: 10, b: 2, o: 8, O: 8, x: 16, X: 16 };
const PREFIXES: Readonly<Record<string, string>> = { b: "0b", o: "0", x: "0x", X: "0X" };

function formatInteger(value: bigint, directive: Directive): string | undefined {
  const { verb, flags, width, precision } = directive;
  if (verb === "c" || verb === "q") {
    const character = String.fromCodePoint(value >= 0 && value <= 0x10ffff ? Number(value) : 0xfffd).toWellFormed();
    return pad(verb === "c" ? character : quote(character, { mark: "'", ascii: flags.includes("+") }), directive);
  }
  if (verb === "U") {
    const code = BigInt.asUintN(64, value).toString(16).toUpperCase();
    return pad(`U+${code.padStart(Math.max(4, precision ?? 0), "0")}`, directive, " ");
  }
  if (BASES[verb] === undefined) return undefined;
  if (precision === 0 && value === 0n) return pad("", directive, " ");
  const sign = value < 0 ? "-" : signOfPositive(flags);
  const least = precision ?? (fillOf(flags) === "0" ? width - sign.length : 0);
  const digits = (value < 0 ? -value : value).toString(BASES[verb]).padStart(least, "0");
  const prefixed = flags.includes("#") && !(verb === "o" && digits.startsWith("0"));
  const prefix = verb === "O" ? "0o" : prefixed ? (PREFIXES[verb] ?? "") : "";
  return pad(sign + prefix + (verb === "X" ? digits.toUpperCase() : digits), directive, " ");
}

function formatReal(value: number, directive: Directive): string | undefined {
  const { verb, flags, width, precision } = directive;
  const style = verb === "v" ? "g" : verb.toLowerCase();
  let plain: string;
  if (verb === "b" || style === "x") plain = formatBinaryFloat(value, verb === "b" ? "b" : "x", precision);
  else if (style === "e" || style === "f") plain = formatFloat(value, style, precision ?? 6);
  else if (style === "g") plain = formatFloat(value, style, precision);
  else return undefined;
  if (!Number.isFinite(value)) return pad(plain, directive, " ");
  const sign = plain.startsWith("-") ? "-" : signOfPositive(flags);
  const digits = (verb === style || verb === "v" ? plain : plain.toUpperCase()).replace(/^-/, "");
  return pad(sign + digits.padStart(fillOf(flags) === "0" ? width - sign.length : 0, "0"), directive);
}

function signOfPositive(flags: string): string {
  return flags.includes("+") ? "+" : flags.includes(" ") ? " " : "";
}

function fillOf(flags: string): string {
  return flags.includes("0") && !flags.includes("-") ? "0" : " ";
}

/** Widths count characters, not bytes. */
function pad(text: string, { flags, width }: Directive, fill = fillOf(flags)): string {
  if (text.length >= 2 * width) return text;
  const padding = fill.repeat(Math.max(0, width - Array.from(text).length));
  return flags.includes("-") ? text + padding : padding + text;
}
