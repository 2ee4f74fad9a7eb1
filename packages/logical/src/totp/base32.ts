/** Base32 (RFC 4648 §6), in which authenticator apps exchange keys. */
import { base32nopad } from "@scure/base";
import { trimEnd } from "@strongroom/runtime";

/** Encodes bytes as base32 without padding. */
export function toBase32(bytes: Uint8Array): string {
  return base32nopad.encode(bytes);
}

/** Ignores case, spaces, hyphens and padding, because people copy keys by hand. Undefined if the text is not base32. */
export function fromBase32(text: string): Uint8Array | undefined {
  const digits = trimEnd(text.replace(/[\s-]/g, ""), "=").toUpperCase();
  if (!/^[A-Z2-7]*$/.test(digits) || [1, 3, 6].includes(digits.length % 8)) return undefined;
  // The library refuses spare bits that are not zero, which a key of random digits has. A whole group has no spare bits.
  const groups = digits.padEnd(Math.ceil(digits.length / 8) * 8, "A");
  return base32nopad.decode(groups).subarray(0, Math.floor((digits.length * 5) / 8));
}
