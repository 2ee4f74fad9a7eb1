/**
 * The ways in which programs print a value, apart from the escapes that the search decodes. In all results, each character
 * is one byte.
 */
import { base64Needles, jsonForms, spellingsOf } from "../search/spellings.ts";
import { partsOf } from "../search/value-parts.ts";
import { percentDecoded } from "../text/escapings.ts";
import { secretKindOf } from "../text/names.ts";

/** OpenSSL and coreutils wrap base64 at these widths. */
const BASE64_LINES = [/.{1,64}/g, /.{1,76}/g];
/** A shorter part is more likely a word than a secret, unless it is named as a password. */
const PART_BYTES_MIN = 8;

/** Returns the forms of a value and of its parts. `bytesMin` is the length below which a part is left alone. */
export function printedForms(name: string, value: string, bytesMin: number): readonly string[] {
  const bytesOf = (text: string): string => Buffer.from(text).toString("latin1");
  const long = (texts: readonly string[]): string[] => [...new Set(texts)].filter(({ length }) => length >= bytesMin);
  const trimmed = bytesOf(value.trim());
  const parts = partsOf(
    name,
    trimmed,
    ([key, text]) => text.length >= PART_BYTES_MIN || secretKindOf(key) === "password",
  );
  const wholes = long([trimmed, ...parts]);
  // A logger may put a prefix before each line, or end it differently.
  const texts = wholes.map((bytes) => Buffer.from(bytes, "latin1").toString());
  const lines = long(texts.flatMap((text) => text.split(/[\r\n]/).map((line) => bytesOf(line.trim()))));
  const encoded = long([bytesOf(value), ...wholes]).flatMap(base64Outputs);
  return [...new Set([...lines, ...wholes.flatMap(otherForms), ...encoded])];
}

function otherForms(bytes: string): readonly string[] {
  return [
    ...spellingsOf(bytes),
    ...withoutOpenPercent(bytes),
    hexOf(bytes),
    hexOf(bytes).toUpperCase(),
    ...[bytes, ...jsonForms(bytes)].flatMap(base64Needles).map(({ text }) => text),
  ];
}

/** Some encoders of URLs leave a percent sign alone. At the end of a value, it would form an escape with the text that follows. */
function withoutOpenPercent(bytes: string): readonly string[] {
  const rest = bytes.replace(/%[\da-fA-F]?$/, "");
  return rest !== bytes && /[^\w.-]/.test(rest) ? [percentDecoded(rest)] : [];
}

/** Returns what encoders print for the bytes alone, also with the line break that `echo` appends. */
function base64Outputs(bytes: string): readonly string[] {
  return [btoa(bytes), btoa(`${bytes}\n`)].flatMap((text) => [
    text,
    ...BASE64_LINES.map((line) => text.match(line)?.join("\n") ?? text),
  ]);
}

function hexOf(bytes: string): string {
  return Buffer.from(bytes, "latin1").toString("hex");
}
