/** Sprig's functions that encrypt with a password, or derive one. */
import { createCipheriv, createDecipheriv, createHmac, scryptSync } from "node:crypto";
import { toBase64 } from "@strongroom/runtime";
import { FunctionError } from "../errors.ts";
import { decodeBase64 } from "../helpers/strings.ts";
import type { World } from "../helpers/time.ts";
import { type Call, type Functions, fn } from "../values/function.ts";
import { bytesOf, textOf } from "../values/text.ts";

const CIPHER = "aes-256-cbc";
const IV_BYTES = 16;
const SCRYPT_STEPS = 100_000;

/** The constants of the Master Password algorithm, version 3. Each letter of a shape stands for a class of characters. */
const SCOPE = Buffer.from("com.lyndir.masterpassword");
const SCRYPT = { N: 32_768, r: 8, p: 2, maxmem: 64 * 1024 * 1024 };
const SHAPES: ReadonlyMap<string, readonly string[]> = new Map([
  ["maximum", [`ano${"x".repeat(17)}`, `a${"x".repeat(17)}no`]],
  // Three syllables, and a digit with a symbol after one of them.
  [
    "long",
    ["vvv", "cvv", "vcv", "vvc", "ccv", "vcc", "cvc"].flatMap((ends) =>
      [0, 1, 2].map((place) => Array.from(ends, (end, i) => `Cvc${end}${i === place ? "no" : ""}`).join("")),
    ),
  ],
  ["medium", ["CvcnoCvc", "CvcCvcno"]],
  ["short", ["Cvcn"]],
  ["basic", ["aaanaaan", "aannaaan", "aaannaaa"]],
  ["pin", ["nnnn"]],
]);
const CONSONANTS = "bcdfghjklmnpqrstvwxyz";
const LETTERS = `AEIOUaeiou${CONSONANTS.toUpperCase()}${CONSONANTS}`;
const CLASSES: Readonly<Record<string, string>> = {
  C: CONSONANTS.toUpperCase(),
  c: CONSONANTS,
  v: "aeiou",
  a: LETTERS,
  n: "0123456789",
  o: "@&%?,=[]_:-+*$#!'^~;()/.",
  x: `${LETTERS}0123456789!@#$%^&*()`,
};

export const CIPHER_FUNCTIONS: Functions<World> = {
  encryptAES: fn(["bytes", "bytes"], ({ context }: Call<World>, password, plain) => {
    if (plain.length === 0) return "";
    const iv = context.entropy.bytes(IV_BYTES);
    const cipher = createCipheriv(CIPHER, keyOf(password), iv);
    return toBase64(Buffer.concat([iv, cipher.update(plain), cipher.final()]));
  }),
  decryptAES: fn(["bytes", "string"], (_call, password, text) => {
    if (text === "") return "";
    const bytes = bytesOf(decodeBase64(text));
    try {
      const decipher = createDecipheriv(CIPHER, keyOf(password), bytes.subarray(0, IV_BYTES));
      return textOf(Buffer.concat([decipher.update(bytes.subarray(IV_BYTES)), decipher.final()]));
    } catch {
      throw new FunctionError("the text is damaged, or the password is wrong");
    }
  }),
  derivePassword: fn(
    ["int", "string", "bytes", "bytes", "bytes"],
    ({ budget }, counter, type, password, user, site) => {
      const shapes = SHAPES.get(type);
      if (shapes === undefined) throw new FunctionError(`the type must be one of ${[...SHAPES.keys()].join(", ")}`);
      budget.spend(SCRYPT_STEPS);
      const key = scryptSync(password, scoped(user), 64, SCRYPT);
      const seed = createHmac("sha256", key)
        .update(scoped(site))
        .update(uint32(Number(BigInt.asUintN(32, counter))))
        .digest();
      const shape = shapes[seed.readUInt8(0) % shapes.length] ?? "";
      const characters = Array.from(shape, (name, i) => {
        const choices = CLASSES[name] ?? "";
        return choices.charAt(seed.readUInt8(i + 1) % choices.length);
      });
      return characters.join("");
    },
  ),
};

/** Sprig derives no key: it cuts the password to 32 bytes, or fills it with zeros. */
function keyOf(password: Uint8Array): Buffer {
  return Buffer.concat([password], 32);
}

function scoped(name: Uint8Array): Buffer {
  return Buffer.concat([SCOPE, uint32(name.length), name]);
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}
