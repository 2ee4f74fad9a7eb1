/** The new shares of a rekey in the response to its last share, and what to do with them. */
import { OLDER_BACKUPS } from "../../output/ceremony-text.ts";

/**
 * Empty if the response has none. `verify`: the command with which a custodian gives a new share back, from the nonce of
 * the verification.
 */
export function newSharesText(answer: Readonly<Record<string, unknown>>, verify: (nonce: string) => string): string {
  const keys = answer["keys_base64"];
  if (!Array.isArray(keys) || keys.length === 0) return "";
  const fingerprints = answer["pgp_fingerprints"];
  const owner = (index: number): string =>
    Array.isArray(fingerprints) ? ` (encrypted to ${String(fingerprints[index])})` : "";
  const shares = keys.map((key, index) => `Key ${index + 1}${owner(index)}: ${String(key)}`).join("\n");
  const verification = answer["verification_nonce"];
  const next =
    answer["complete"] === false
      ? "It is not known whether the new shares are valid. Keep both the old and the new ones until one set has unsealed a node."
      : typeof verification !== "string"
        ? `The new shares are valid now, and the old ones no longer are.\n${OLDER_BACKUPS}`
        : `They are NOT valid yet: the current shares stay valid until enough new ones are verified.\n\n` +
          `Next, each custodian: ${verify(verification)}`;
  return `${shares}\n\n${next}\n`;
}
