/** Go's string literals, and the escapes of the functions `html`, `js` and `urlquery`. */
import { bytesOf, rawByteOf, textOf } from "../values/text.ts";

const CONTROLS = "\x07\b\f\n\r\t\v";
const CONTROL_LETTERS = "abfnrtv";

function hex(value: number, length: number): string {
  return value.toString(16).padStart(length, "0");
}

function isPrintable(character: string): boolean {
  return /[ \p{L}\p{M}\p{N}\p{P}\p{S}]/u.test(character);
}

/** Quotes a string as `%q` does, or with `ascii` as `%+q`. */
export function quote(text: string, { mark = '"', ascii = false }: { mark?: string; ascii?: boolean } = {}): string {
  const body = text.replace(/[^ !#-&(-[\]-~]/gu, (character) => {
    if (character === mark || character === "\\") return `\\${character}`;
    const code = character.codePointAt(0) ?? 0;
    if (isPrintable(character) && !(ascii && code > 0x7f)) return character;
    if (CONTROLS.includes(character)) return `\\${CONTROL_LETTERS[CONTROLS.indexOf(character)]}`;
    const byte = code < 0x80 ? code : rawByteOf(character);
    if (byte !== undefined) return `\\x${hex(byte, 2)}`;
    return code > 0xffff ? `\\U${hex(code, 8)}` : `\\u${hex(code, 4)}`;
  });
  return mark + body + mark;
}

/** Resolves the escapes between the quotes of a literal. Returns `undefined` if one is unknown. */
export function unquote(body: string): string | undefined {
  let valid = true;
  const text = body.replace(
    /\\(x[\da-fA-F]{2}|[0-3][0-7]{2}|u[\da-fA-F]{4}|U[\da-fA-F]{8}|.)/gs,
    (_all, name: string) => {
      if (name.length === 1) {
        valid &&= `${CONTROL_LETTERS}\\"'/`.includes(name);
        return CONTROLS[CONTROL_LETTERS.indexOf(name)] ?? name;
      }
      const code = /^\d/.test(name) ? Number.parseInt(name, 8) : Number.parseInt(name.slice(1), 16);
      if (name.length === 3) return textOf(Uint8Array.of(code));
      valid &&= code <= 0x10ffff;
      return valid ? String.fromCodePoint(code) : "";
    },
  );
  // Escaped bytes may together be a character.
  return valid ? textOf(bytesOf(text)) : undefined;
}

const ENTITIES: Readonly<Record<string, string>> = {
  '"': "&#34;",
  "'": "&#39;",
  "&": "&amp;",
  "<": "&lt;",
  ">": "&gt;",
};

export function escapeHtml(text: string): string {
  return text.replace(/["'&<>]/g, (character) => ENTITIES[character] ?? "").replaceAll("\0", "\ufffd");
}

export function escapeJs(text: string): string {
  return text.replace(/[\\'"<>&=]|[^ -\x7f]/gu, (character) => {
    if ("\\'\"".includes(character)) return `\\${character}`;
    const code = character.codePointAt(0) ?? 0;
    if (code > 0x7f && (isPrintable(character) || rawByteOf(character) !== undefined)) return character;
    return `\\u${hex(code, 4).toUpperCase()}`;
  });
}

export function escapeQuery(text: string): string {
  return bytesOf(text)
    .toString("latin1")
    .replace(/[^\w.~-]/g, (byte) => (byte === " " ? "+" : `%${hex(byte.charCodeAt(0), 2).toUpperCase()}`));
}
