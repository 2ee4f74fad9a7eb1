/** The ways in which files write a value. In all texts here, each character is one byte. */
import { percentDecoded } from "../text/escapings.ts";

/** How formats write a quote between quotes: doubled in SQL, CSV and YAML, and outside of the quotes in a shell. */
const QUOTES = [
  ["'", "''"],
  ["'", "'\\''"],
  ["'", `'"'"'`],
  ['"', '""'],
] as const;
/** Compose and make double the dollar sign, and systemd and Python's configuration files the percent sign. */
const SIGNS = ["$", "%"];
/** The characters from 0x80 on of code page 850, which `TextDecoder` lacks. The common letters of 437 are at the same places. */
const CODE_PAGE_850 =
  "ÇüéâäàåçêëèïîìÄÅÉæÆôöòûùÿÖÜø£Ø×ƒáíóúñÑªº¿®¬½¼¡«»░▒▓│┤ÁÂÀ©╣║╗╝¢¥┐" +
  "└┴┬├─┼ãÃ╚╔╩╦╠═╬¤ðÐÊËÈıÍÎÏ┘┌█▄¦Ì▀ÓßÔÒõÕµþÞÚÛÙýÝ¯´\u00ad±‗¾¶§÷¸°¨·¹³²■\u00a0";

/** Returns the spellings that no decoding of the searched text reveals, with the value itself. */
export function spellingsOf(bytes: string): readonly string[] {
  const signs = new Set([bytes, ...SIGNS.map((sign) => bytes.replaceAll(sign, () => sign + sign))]);
  const quoted = [...signs].flatMap((text) => QUOTES.map(([quote, written]) => text.replaceAll(quote, written)));
  const text = Buffer.from(bytes, "latin1").toString();
  const utf16 = Buffer.from(text, "utf16le");
  return [
    ...new Set([
      ...signs,
      ...quoted,
      // A form in a URL has a plus for each space.
      bytes.replaceAll(" ", "+"),
      // Some encoders of URLs leave a percent sign alone, so decoding also changes the value's own `%41`.
      percentDecoded(bytes),
      // Latin-1, as in properties files and the escapes of YAML.
      /^[\0-\xff]*$/.test(text) ? text : bytes,
      // cmd.exe writes to pipes in the code page of the console.
      inCodePage850(text) ?? bytes,
      // Without its last zero, Latin text in UTF-16 is found in either byte order.
      utf16.toString("latin1").replace(/\0$/, ""),
      /^[\0-\xff]*$/.test(text) ? bytes : Buffer.from(utf16).swap16().toString("latin1"),
    ]),
  ];
}

/** Returns undefined if the code page lacks a character. */
function inCodePage850(text: string): string | undefined {
  let isComplete = true;
  const bytes = text.replaceAll(/\P{ASCII}/gu, (character) => {
    const index = CODE_PAGE_850.indexOf(character);
    if (index < 0) isComplete = false;
    return String.fromCharCode(0x80 + index);
  });
  return isComplete ? bytes : undefined;
}

/** Returns the ways in which JavaScript, Go, Python and PHP write the bytes in a JSON string. */
export function jsonForms(bytes: string): readonly string[] {
  if (/^[\w .:+=-]*$/.test(bytes)) return [];
  const escaped = (character: string): string => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  const plain = JSON.stringify(Buffer.from(bytes, "latin1").toString()).slice(1, -1);
  const ascii = plain.replace(/[\u0080-\uffff]/g, escaped);
  return [plain, plain.replace(/[<>&]/g, escaped), ascii, ascii.replaceAll("/", "\\/")].map((form) =>
    Buffer.from(form).toString("latin1"),
  );
}

/**
 * Returns the characters of base64 that depend only on `bytes`, at each alignment and in both alphabets. `lead` counts the
 * characters of their first group of four that precede them.
 */
export function base64Needles(bytes: string): readonly { readonly text: string; readonly lead: number }[] {
  return [0, 1, 2].flatMap((shift) => {
    const lead = Math.ceil((shift * 8) / 6);
    const text = btoa("\0".repeat(shift) + bytes).slice(lead, Math.floor(((shift + bytes.length) * 8) / 6));
    return [...new Set([text, text.replaceAll("+", "-").replaceAll("/", "_")])].map((each) => ({ text: each, lead }));
  });
}
