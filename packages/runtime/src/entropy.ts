import { toUuid } from "./bytes.ts";

/** Unpredictable bytes. In production only the operating system's generator. */
export interface Entropy {
  /** `length` random bytes in a new buffer, which the caller owns and may wipe. */
  bytes(length: number): Uint8Array;
}

/** Generates a UUID of version 4. */
export function randomUuid(entropy: Entropy): string {
  const bytes = entropy.bytes(16);
  bytes[6] = ((bytes[6] ?? 0) & 0x0f) | 0x40;
  bytes[8] = ((bytes[8] ?? 0) & 0x3f) | 0x80;
  return toUuid(bytes);
}
