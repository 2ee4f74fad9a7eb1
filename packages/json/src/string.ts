/** Decodes a JSON string that the scanner has accepted, quotes included. */
import { fromUtf8 } from "@strongroom/runtime";

/** For longer strings the decoder's fixed cost pays off. */
const SHORT = 32;

export function decodeString(bytes: Uint8Array, start: number, end: number, escaped: boolean): string {
  // The scanner has checked each escape, so the platform's decoder only sees one valid string.
  if (escaped) return JSON.parse(fromUtf8(bytes.subarray(start, end))) as string;
  if (end - start <= SHORT) {
    let text = "";
    for (let i = start + 1; i < end - 1; i++) {
      const c = bytes[i] as number;
      if (c >= 0x80) return fromUtf8(bytes.subarray(start + 1, end - 1));
      text += String.fromCharCode(c);
    }
    return text;
  }
  return fromUtf8(bytes.subarray(start + 1, end - 1));
}
