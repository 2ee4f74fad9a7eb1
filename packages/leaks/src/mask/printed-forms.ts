/**
 * The ways in which programs print a value. The scanner decodes the text that it searches, but a stream has no time for
 * that, so these forms include the escaped ones. In all results, each character is one byte.
 */
import querystring from "node:querystring";
import { base64Needles, jsonForms, spellingsOf } from "../search/spellings.ts";

const XML: Readonly<Record<string, string>> = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;", "'": "&apos;" };
/** The characters that JavaScript, Python's `quote`, and strict encoders escape in a URL. */
const URL_ESCAPED = [/[^\w.~!*'()-]/g, /[^\w.~/-]/g, /[^\w.~-]/g];
/** OpenSSL and coreutils wrap base64 at these widths. */
const BASE64_LINES = [/.{1,64}/g, /.{1,76}/g];
/** A shorter text in JSON is more likely a word than a secret. */
const MEMBER_BYTES_MIN = 8;

/** Returns the forms of a value and of its parts. `bytesMin` is the length below which a part is left alone. */
export function printedForms(value: string, bytesMin: number): readonly string[] {
  const texts = [value, ...jsonMembers(value)];
  const long = (parts: readonly string[]): string[] =>
    [...new Set(parts)].map((part) => Buffer.from(part).toString("latin1")).filter(({ length }) => length >= bytesMin);
  const wholes = long(texts.flatMap((text) => [text.trim(), ...urlPasswords(text)]));
  // A logger may put a prefix before each line, or end it differently.
  const lines = long(texts.flatMap((text) => text.split(/[\r\n]/).map((line) => line.trim())));
  const encoded = [...long([value]), ...wholes].flatMap(base64Outputs);
  return [...new Set([...lines, ...wholes.flatMap(escapedForms), ...encoded])];
}

function escapedForms(bytes: string): readonly string[] {
  const json = jsonForms(bytes);
  const inUrl = URL_ESCAPED.map((pattern) => bytes.replace(pattern, (byte) => `%${hexOf(byte).toUpperCase()}`));
  const inXml = bytes.replace(/[&<>"']/g, (byte) => XML[byte] ?? byte);
  return [
    ...spellingsOf(bytes),
    ...json,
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

function urlPasswords(text: string): readonly string[] {
  const password = URL.parse(text.trim())?.password ?? "";
  return [password, querystring.unescape(password)];
}

function jsonMembers(value: string): readonly string[] {
  const members: string[] = [];
  try {
    JSON.parse(value, (_, member: unknown) => {
      if (typeof member === "string" && Buffer.byteLength(member) >= MEMBER_BYTES_MIN) members.push(member);
      return member;
    });
  } catch {
    // Most values are not JSON.
  }
  return members;
}
