/**
 * Go's strings are bytes, and a decoded keystore must reach its file unchanged. A byte that is not part of valid UTF-8
 * is therefore kept as the lone surrogate U+DC00 plus its value, as in Python's PEP 383.
 */
import { isUtf8 } from "node:buffer";

const ESCAPE = 0xdc00;
const FIRST_SURROGATE = 0xd800;

/** Converts any bytes to a string from which `bytesOf` restores them. */
export function textOf(bytes: Uint8Array): string {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  if (isUtf8(buffer)) return buffer.toString();
  const units = Buffer.alloc(2 * buffer.length);
  let end = 0;
  for (let at = 0; at < buffer.length; ) {
    const first = buffer[at] ?? 0;
    const length = first < 0xc2 ? 1 : first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    if (length > 1 && ((buffer[at + 1] ?? 0) & 0xc0) === 0x80 && isUtf8(buffer.subarray(at, at + length))) {
      end += units.write(buffer.toString("utf8", at, at + length), end, "utf16le");
      at += length;
    } else {
      end = units.writeUInt16LE(first < 0x80 ? first : ESCAPE + first, end);
      at += 1;
    }
  }
  return units.toString("utf16le", 0, end);
}

/** Returns the bytes of a string: UTF-8, and the raw bytes that `textOf` kept. */
export function bytesOf(text: string): Buffer {
  if (text.isWellFormed()) return Buffer.from(text);
  const bytes = Buffer.alloc(Buffer.byteLength(text));
  let end = 0;
  for (const character of text) {
    const byte = rawByteOf(character);
    if (byte === undefined) end += bytes.write(character, end);
    else bytes[end++] = byte;
  }
  return bytes.subarray(0, end);
}

/** Returns the byte that a character stands for, or `undefined` for a real character. */
export function rawByteOf(character: string): number | undefined {
  const byte = character.charCodeAt(0) - ESCAPE;
  return byte >= 0x80 && byte <= 0xff ? byte : undefined;
}

export function byteLength(text: string): number {
  return text.isWellFormed() ? Buffer.byteLength(text) : bytesOf(text).length;
}

/** Cuts a string at byte offsets, as Go does. */
export function sliceBytes(text: string, start: number, end?: number): string {
  return textOf(bytesOf(text).subarray(start, end));
}

/** Orders strings by their bytes. */
export function compareText(left: string, right: string): number {
  const common = Math.min(left.length, right.length);
  for (let at = 0; at < common; at++) {
    const a = left.charCodeAt(at);
    const b = right.charCodeAt(at);
    if (a === b) continue;
    return a < FIRST_SURROGATE && b < FIRST_SURROGATE ? a - b : Buffer.compare(bytesOf(left), bytesOf(right));
  }
  return left.length - right.length;
}

/** Removes the characters at the end, or at both ends, for which `drops` holds. */
export function trimWhere(text: string, side: "end" | "both", drops: (character: string) => boolean): string {
  let start = 0;
  let end = text.length;
  while (side === "both" && start < end) {
    const character = String.fromCodePoint(text.codePointAt(start) ?? 0);
    if (!drops(character)) break;
    start += character.length;
  }
  while (start < end) {
    const length = (text.codePointAt(end - 2) ?? 0) > 0xffff ? 2 : 1;
    if (!drops(text.slice(end - length, end))) break;
    end -= length;
  }
  return text.slice(start, end);
}
