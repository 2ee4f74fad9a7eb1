/** Random names and passwords. Every character has the same probability. */
import type { Entropy } from "@strongroom/runtime";

const DIGITS = "0123456789";
const LOWER = "abcdefghijklmnopqrstuvwxyz";
const UPPER = LOWER.toUpperCase();
const PASSWORD_LENGTH = 20;
const PASSWORD_CHARACTERS = `${LOWER}${UPPER}${DIGITS}-`;

/** Letters and digits. */
export function randomAlphanumeric(entropy: Entropy, length: number): string {
  return randomText(entropy, length, UPPER + LOWER + DIGITS);
}

/** A password for a connection without a password policy: as Vault's, with a letter of each case, a digit and a hyphen. */
export function randomPassword(entropy: Entropy): string {
  for (;;) {
    const password = randomText(entropy, PASSWORD_LENGTH, PASSWORD_CHARACTERS);
    // A hyphen at the start would look like an option to a command.
    if (/^[^-]/.test(password) && [/[a-z]/, /[A-Z]/, /[0-9]/, /-/].every((set) => set.test(password))) return password;
  }
}

function randomText(entropy: Entropy, length: number, characters: string): string {
  const limit = 256 - (256 % characters.length);
  let text = "";
  while (text.length < length) {
    for (const byte of entropy.bytes(length - text.length)) {
      if (byte < limit) text += characters[byte % characters.length] ?? "";
    }
  }
  return text;
}
