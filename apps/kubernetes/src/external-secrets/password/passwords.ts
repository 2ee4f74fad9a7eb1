/** Makes the passwords of a `Password` generator. */
import { type Entropy, randomBelow } from "@strongroom/runtime";
import { encodeBase32 } from "@strongroom/template/sprig";
import { SetupError } from "../../cluster/errors.ts";
import { conform } from "../../cluster/schema.ts";
import { PASSWORDS } from "../definitions.ts";

interface PasswordSpec {
  readonly length: number;
  readonly digits?: number;
  readonly symbols?: number;
  readonly symbolCharacters?: string;
  readonly noUpper: boolean;
  readonly allowRepeat: boolean;
  readonly encoding: keyof typeof ENCODERS;
  readonly prefix?: string;
  readonly suffix?: string;
  readonly secretKeys?: readonly string[];
}

/** A spec that has been checked, with all defaults. Specs with the same meaning have equal rules. */
export type PasswordRules = {
  /** The exact number of characters from each set. No character is in two sets unless it may repeat. */
  readonly sets: { readonly characters: string; readonly count: number }[];
  readonly allowRepeat: boolean;
  readonly encoding: keyof typeof ENCODERS;
  readonly prefix: string;
  readonly suffix: string;
  readonly keys: string[];
};

const DEFAULT_LENGTH = 24;
/** The most characters of one generator, over all its keys. */
const MAX_CHARACTERS = 16_384;
const MAX_SYMBOL_CHARACTERS = 1024;
const LOWER = "abcdefghijklmnopqrstuvwxyz";
const DIGITS = "0123456789";
/** All punctuation of ASCII but the apostrophe and the semicolon. */
const SYMBOLS = '!"#$%&()*+,-./:<=>?@[\\]^_`{|}~';
const ENCODERS = {
  raw: (bytes: Buffer): string => bytes.toString(),
  base64: (bytes: Buffer): string => bytes.toString("base64"),
  // Node's own base64url has no padding.
  base64url: (bytes: Buffer): string => bytes.toString("base64").replaceAll("+", "-").replaceAll("/", "_"),
  base32: (bytes: Buffer): string => encodeBase32(bytes),
  hex: (bytes: Buffer): string => bytes.toString("hex"),
};

/** Throws `SetupError` if the spec is invalid, or if no password can satisfy it. */
export function passwordRulesOf(given: unknown): PasswordRules {
  const spec = conform<PasswordSpec>(PASSWORDS.spec, given ?? {}, "spec");
  const { allowRepeat, encoding, prefix = "", suffix = "", secretKeys = [] } = spec;
  const length = spec.length > 0 ? spec.length : DEFAULT_LENGTH;
  const keys = secretKeys.length > 0 ? [...secretKeys] : ["password"];
  if (keys.includes("") || new Set(keys).size < keys.length) {
    throw new SetupError("spec.secretKeys must not have an empty or repeated key");
  }
  if ((prefix.length + length + suffix.length) * keys.length > MAX_CHARACTERS) {
    throw new SetupError(`the passwords must have at most ${MAX_CHARACTERS} characters together`);
  }
  return { sets: setsOf({ ...spec, length }), allowRepeat, encoding, prefix, suffix, keys };
}

/** Returns a new password for each key. */
export function makePasswords(rules: PasswordRules, entropy: Entropy): Record<string, string> {
  const { prefix, suffix, encoding } = rules;
  const make = (): string => prefix + ENCODERS[encoding](Buffer.from(draw(rules, entropy))) + suffix;
  return Object.fromEntries(rules.keys.map((key) => [key, make()]));
}

function setsOf(spec: PasswordSpec): PasswordRules["sets"] {
  const { length, noUpper, allowRepeat } = spec;
  const { digits = Math.floor(length / 4), symbols = Math.floor(length / 4) } = spec;
  if (digits < 0 || symbols < 0 || digits + symbols > length) {
    throw new SetupError("spec.digits and spec.symbols must not be negative, nor exceed spec.length together");
  }
  const special = [...new Set(spec.symbolCharacters || SYMBOLS)];
  if (special.length > MAX_SYMBOL_CHARACTERS) {
    throw new SetupError(`spec.symbolCharacters must have at most ${MAX_SYMBOL_CHARACTERS} characters`);
  }
  const others = (text: string): string[] =>
    Array.from(text).filter((one) => allowRepeat || symbols === 0 || !special.includes(one));
  const sets = [
    ["letters", others(noUpper ? LOWER : LOWER + LOWER.toUpperCase()), length - digits - symbols],
    ["digits", others(DIGITS), digits],
    ["symbols", special, symbols],
  ] as const;
  return sets.map(([name, characters, count]) => {
    if (!allowRepeat && count > characters.length) {
      throw new SetupError(
        `the password needs ${count} ${name}, but only ${characters.length} differ: set spec.allowRepeat`,
      );
    }
    return { characters: characters.join(""), count };
  });
}

/** Inserts each character at a random place, which gives every order the same chance. */
function draw({ sets, allowRepeat }: PasswordRules, entropy: Entropy): string {
  const drawn: string[] = [];
  for (const { characters, count } of sets) {
    const pool = Array.from(characters);
    for (let i = 0; i < count; i++) {
      const index = randomBelow(entropy, pool.length);
      drawn.splice(randomBelow(entropy, drawn.length + 1), 0, pool[index] ?? "");
      if (!allowRepeat) pool.splice(index, 1);
    }
  }
  return drawn.join("");
}
