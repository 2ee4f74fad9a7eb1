/** Tells generated secret IDs from chosen ones. */

/** A random UUID has fewer different digits about once in a billion times. */
const DIFFERENT_DIGITS_MIN = 7;

/** True if `randomUuid` may have returned the text, or Vault, which sets no version. False for a placeholder of zeros. */
export function looksGenerated(text: string): boolean {
  const isUuid = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(text);
  return isUuid && new Set(text.replaceAll("-", "")).size >= DIFFERENT_DIGITS_MIN;
}
