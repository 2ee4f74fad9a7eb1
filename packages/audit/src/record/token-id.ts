/** The short name of a token in the audit trail: the start of the HMAC of its accessor, or of a batch token itself. */

const HMAC_PREFIX = "hmac-sha256:";
const DIGITS = 12;
const HMAC_OR_ID = /^(?:hmac-sha256:[0-9a-f]{64}|[0-9a-f]{64}|[0-9a-f]{12})$/;

/** Takes an HMAC, with or without its prefix, or a token id. Returns undefined for any other text. */
export function tokenIdOf(text: string): string | undefined {
  if (!HMAC_OR_ID.test(text)) return undefined;
  const start = text.startsWith(HMAC_PREFIX) ? HMAC_PREFIX.length : 0;
  return text.slice(start, start + DIGITS);
}
