/** The types and lengths of keys that a role accepts: `allowed_user_key_lengths`. */
import { invalidField, type JsonNode, refused } from "@strongroom/logical";
import { FAMILIES } from "./new-key.ts";
import type { SshPublicKey } from "./public-key.ts";
import type { CaRole } from "./role-row.ts";

/** Throws `LogicalError` if the role does not accept the key. */
export function checkKey(
  { allowed_user_key_lengths: allowed }: Pick<CaRole, "allowed_user_key_lengths">,
  { type, family, bits }: Pick<SshPublicKey, "bits" | "family" | "type">,
): void {
  if (Object.keys(allowed).length === 0) return;
  const lengths = Object.entries(allowed)
    .filter(([name]) => name === type || FAMILIES[name] === family)
    // The length of a curve is in the type's own name, and Ed25519 has only one.
    .map(([name, values]) => (family === "ed25519" || name.startsWith("ecdsa-") ? [bits] : values));
  if (lengths.length === 0) throw refused(`key of type ${type} is not allowed`);
  if (!lengths.flat().includes(bits)) throw refused(`key is of an invalid size: ${bits}`);
}

/** Each length is a number, a list of numbers or a text with commas. Throws `LogicalError`. */
export function keyLengthsOf(node: JsonNode | undefined): CaRole["allowed_user_key_lengths"] {
  const lengths = (node?.members() ?? []).map(({ key, value }) => {
    const values = value.kind === "array" ? value.elements() : [value];
    const numbers = values.flatMap(
      (one) => one.asInteger() ?? (one.asString() ?? "").split(",").map((text) => Number(text.trim() || Number.NaN)),
    );
    if (numbers.some((number) => !Number.isSafeInteger(number) || number < 0)) {
      throw invalidField(`error processing allowed_user_key_lengths: ${key} needs numbers of bits`);
    }
    return [key, numbers] as const;
  });
  return Object.fromEntries(lengths);
}
