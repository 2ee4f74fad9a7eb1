/** Ids of roles and secrets: UUIDv4 (RFC 9562 §5.4) in text form. */
import { type Entropy, toHex } from "@strongroom/runtime";

export function randomUuid(entropy: Entropy): string {
  const bytes = entropy.bytes(16);
  bytes[6] = ((bytes[6] as number) & 0x0f) | 0x40;
  bytes[8] = ((bytes[8] as number) & 0x3f) | 0x80;
  const hex = toHex(bytes);
  bytes.fill(0);
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
}

/** A random UUID has fewer different digits about once in a billion times. */
const DIFFERENT_DIGITS_MIN = 7;

/** True if `randomUuid` may have returned the text, or Vault, which sets no version. False for a placeholder of zeros. */
export function looksGenerated(text: string): boolean {
  const isUuid = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(text);
  return isUuid && new Set(text.replaceAll("-", "")).size >= DIFFERENT_DIGITS_MIN;
}
