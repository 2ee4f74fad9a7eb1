/**
 * The ways in which programs print a value. The scanner decodes the text that it searches, but a stream has no time for
 * that, so these forms include the escaped ones. In all results, each character is one byte.
 */
import { base64Needles, jsonForms, spellingsOf } from "../search/spellings.ts";
import { partsOf } from "../search/value-parts.ts";
import { secretKindOf } from "../text/names.ts";

const XML: Readonly<Record<string, string>> = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;", "'": "&apos;" };
const CONTROLS: Readonly<Record<string, string>> = { "\t": "\\t", "\n": "\\n", "\r": "\\r" };
/** The characters that JavaScript, Python's `quote`, and strict encoders escape in a URL. */
const URL_ESCAPED = [/[^\w.~!*'()-]/g, /[^\w.~/-]/g, /[^\w.~-]/g];
/** The characters that get a backslash: in a shell's double quotes, in Python's single quotes, and from bash's `printf %q`. */
const BACKSLASHED = [/["$`\\]/g, /['\\]/g, /[ !"$&'()*,;<>?[\\\]^`{|}]|^[#~]|(?<=[:=])~/g];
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
  return [...new Set([...lines, ...wholes.flatMap(escapedForms), ...encoded])];
}

function escapedForms(bytes: string): readonly string[] {
  const json = jsonForms(bytes);
  const inUrl = URL_ESCAPED.map((pattern) => bytes.replace(pattern, (byte) => `%${hexOf(byte).toUpperCase()}`));
  const inXml = bytes.replace(/[&<>"']/g, (byte) => XML[byte] ?? byte);
  return [
    ...spellingsOf(bytes),
    ...json,
    ...BACKSLASHED.map((pattern) => bytes.replace(pattern, "\\$&")),
    // Python prints bytes in this way, with a backslash before ' only if the value also has a ".
    bytes
      .replace(bytes.includes('"') ? /['\\]/g : /\\/g, "\\$&")
      .replace(/[^ -~]/g, (byte) => CONTROLS[byte] ?? `\\x${hexOf(byte)}`),
    ...inUrl.flatMap((text) => [text, text.replaceAll("%20", "+")]),
    ...["&apos;", "&#39;", "&#x27;"].map((quote) => inXml.replaceAll("&apos;", quote)),
    bytes.replace(/[&<>]/g, (byte) => XML[byte] ?? byte),
    hexOf(bytes),
    hexOf(bytes).toUpperCase(),
    ...[bytes, ...json].flatMap(base64Needles).map(({ text }) => text),
  ];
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
