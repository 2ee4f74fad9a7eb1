/** Random identifiers of letters and digits, as in Vault's tokens and accessors. */
import type { Entropy } from "@strongroom/runtime";

const ALPHABET = new TextEncoder().encode("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");
/** The greatest multiple of 62 in a byte; higher values would make some characters more likely. */
const UNBIASED = 248;

/** `length` uniformly random ASCII characters. The caller owns the bytes and may wipe them. */
export function randomBase62(entropy: Entropy, length: number): Uint8Array {
  const text = new Uint8Array(length);
  let filled = 0;
  while (filled < length) {
    const bytes = entropy.bytes(length);
    for (const byte of bytes) {
      if (byte >= UNBIASED || filled === length) continue;
      text[filled++] = ALPHABET[byte % ALPHABET.length] as number;
    }
    bytes.fill(0);
  }
  return text;
}

const HEX_DIGITS = "0123456789abcdef";
/** Where the digits of each byte begin. */
const UUID_PLACES = [0, 2, 4, 6, 9, 11, 14, 16, 19, 21, 24, 26, 28, 30, 32, 34];
const DASHES = Buffer.alloc(36, "-");
const uuid = Buffer.from(DASHES);

/** A UUIDv4 (RFC 9562 §5.4) in its text form. */
export function randomUuid(entropy: Entropy): string {
  const bytes = entropy.bytes(16);
  bytes[6] = ((bytes[6] as number) & 0x0f) | 0x40;
  bytes[8] = ((bytes[8] as number) & 0x3f) | 0x80;
  for (let i = 0; i < UUID_PLACES.length; i++) {
    const [byte, at] = [bytes[i] as number, UUID_PLACES[i] as number];
    uuid[at] = HEX_DIGITS.charCodeAt(byte >> 4);
    uuid[at + 1] = HEX_DIGITS.charCodeAt(byte & 0x0f);
  }
  const text = uuid.toString("latin1");
  // Some UUIDs are credentials.
  uuid.set(DASHES);
  return text;
}
