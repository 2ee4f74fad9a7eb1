/** Key pairs for the files of `export`. */
import { generateIdentity, identityToRecipient } from "age-encryption";

/** `identity` is the secret key, and `recipient` the public one. */
export async function newAgeKeys(): Promise<{ readonly identity: string; readonly recipient: string }> {
  const identity = await generateIdentity();
  return { identity, recipient: await identityToRecipient(identity) };
}
