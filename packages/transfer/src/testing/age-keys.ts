/** Key pairs for the files of `export`. */
import { generateHybridIdentity, generateX25519Identity, identityToRecipient } from "age-encryption";

/** `identity` is the secret key, and `recipient` the public one. */
export async function newAgeKeys(
  kind: "classic" | "post-quantum" = "classic",
): Promise<{ readonly identity: string; readonly recipient: string }> {
  const identity = await (kind === "classic" ? generateX25519Identity() : generateHybridIdentity());
  return { identity, recipient: await identityToRecipient(identity) };
}
