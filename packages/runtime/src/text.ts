/** Text as editors and shells save it: UTF-8, or UTF-16 with a byte-order mark. */
import { orUndefined, StrongroomError } from "./errors.ts";

/** The bytes are not text. The message names the place and never quotes the content, which may be a secret. */
export class TextEncodingError extends StrongroomError {
  readonly code = "text_encoding";
}

export const LINE_FEED = 0x0a;

/** Decodes without the byte-order mark. Throws `TextEncodingError` for every other encoding, and for binary data. */
export function decodeText(bytes: Uint8Array): string {
  const [first, second, third, fourth] = bytes;
  if (first === 0xff && second === 0xfe) {
    if (third === 0 && fourth === 0) throw new TextEncodingError("it is UTF-32");
    return decodeUtf16(bytes, "utf-16le");
  }
  if (first === 0xfe && second === 0xff) return decodeUtf16(bytes, "utf-16be");
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch (cause) {
    throw new TextEncodingError(`line ${firstBadLine(bytes)} is not valid UTF-8`, { cause });
  }
}

function decodeUtf16(bytes: Uint8Array, encoding: "utf-16le" | "utf-16be"): string {
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch (cause) {
    throw new TextEncodingError("it has the byte-order mark of UTF-16, but is not valid UTF-16", { cause });
  }
}

/** No character of UTF-8 contains a line feed, so each line can be decoded by itself. */
function firstBadLine(bytes: Uint8Array): number {
  const decoder = new TextDecoder("utf-8", { fatal: true });
  for (let line = 1, start = 0; ; line++) {
    const found = bytes.indexOf(LINE_FEED, start);
    if (found < 0 || orUndefined(() => decoder.decode(bytes.subarray(start, found))) === undefined) return line;
    start = found + 1;
  }
}
