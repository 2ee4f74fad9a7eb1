// Random values for the benchmark's credentials. None of them opens anything.

import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";

const LOWER = "abcdefghijklmnopqrstuvwxyz";
const UPPER = LOWER.toUpperCase();
const DIGITS = "0123456789";
const BASE62 = DIGITS + UPPER + LOWER;

/** A source of random text that gives the same sequence for the same seed. */
export class SampleValues {
  readonly #seed: number;
  #draws = 0;

  constructor(seed: number) {
    this.#seed = seed;
  }

  bytes(length: number): Buffer {
    return createHash("shake256", { outputLength: length })
      .update(`${this.#seed}/${this.#draws++}`)
      .digest();
  }

  text(alphabet: string, length: number): string {
    return Array.from(this.bytes(length), (byte) => alphabet[byte % alphabet.length]).join("");
  }

  alnum = (length: number): string => this.text(BASE62, length);
  letters = (length: number): string => this.text(LOWER + UPPER, length);
  lower = (length: number): string => this.text(LOWER + DIGITS, length);
  upper = (length: number): string => this.text(UPPER + DIGITS, length);
  base32 = (length: number): string => this.text(`${UPPER}234567`, length);
  hex = (length: number): string => this.text(`${DIGITS}abcdef`, length);
  digits = (length: number): string => this.text(DIGITS.slice(1), length);
  urlSafe = (length: number): string => this.text(`${BASE62}-_`, length - 1) + this.alnum(1);
  base64 = (bytes: number): string => this.bytes(bytes).toString("base64");
  uuid = (): string => [this.hex(8), this.hex(4), `4${this.hex(3)}`, `a${this.hex(3)}`, this.hex(12)].join("-");

  /** A password as a password manager makes it. */
  password = (): string => `${this.alnum(7)}${this.text("!*^%+", 1)}${this.alnum(8)}${this.digits(2)}`;

  /** 30 random characters and their CRC-32 in base 62, which is the body of GitHub's and npm's tokens. */
  checksummed(): string {
    const body = this.alnum(30);
    const sum = crc32(body);
    return body + [5, 4, 3, 2, 1, 0].map((place) => BASE62[Math.floor(sum / 62 ** place) % 62]).join("");
  }

  jwt(algorithm: "HS256" | "RS256", claims: object): string {
    const parts = [{ alg: algorithm, typ: "JWT" }, claims].map((part) => Buffer.from(JSON.stringify(part)));
    return [...parts, this.bytes(algorithm === "HS256" ? 32 : 256)].map((part) => part.toString("base64url")).join(".");
  }
}

/** One generated credential in a file. */
export interface LeakSample {
  readonly kind: string;
  readonly file: string;
  readonly content: string | Uint8Array;
}

export const base64Of = (text: string): string => Buffer.from(text).toString("base64");
