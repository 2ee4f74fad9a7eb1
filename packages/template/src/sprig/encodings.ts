/** Sprig's functions that encode, decode and hash. */
import { toBase64 } from "@strongroom/runtime";
import { FunctionError } from "../errors.ts";
import { parseJson, toJson } from "../format/json.ts";
import { decodeBase64, hexDigest } from "../helpers/strings.ts";
import { type Call, type Functions, fn } from "../values/function.ts";
import { textOf } from "../values/text.ts";
import type { Value } from "../values/value.ts";

export const ENCODING_FUNCTIONS: Functions = {
  b64enc: fn(["bytes"], (_call, bytes) => toBase64(bytes)),
  // Sprig returns its error message as the result, which would end up in the place of a password.
  b64dec: fn(["string"], (_call, text) => decodeBase64(text)),
  b32enc: fn(["bytes"], ({ budget }, bytes) => {
    budget.spend(bytes.length / 8);
    return encodeBase32(bytes);
  }),
  b32dec: fn(["string"], ({ budget }, text) => {
    budget.spend(text.length / 8);
    const digits = text.replace(/={1,6}$/, "");
    if (text.length % 8 !== 0 || /[^A-Z2-7]/.test(digits)) throw new FunctionError("the text is not valid base32");
    const bytes = regroup(
      Array.from(digits, (digit) => BASE32.indexOf(digit)),
      5,
      8,
    );
    return textOf(Uint8Array.from(bytes.slice(0, Math.floor((digits.length * 5) / 8))));
  }),
  adler32sum: fn(["bytes"], ({ budget }, bytes) => {
    budget.spend(bytes.length / 32);
    // RFC 1950 §8.2.
    let [low, high] = [1, 0];
    for (const byte of bytes) {
      low = (low + byte) % 65_521;
      high = (high + low) % 65_521;
    }
    return String(high * 65_536 + low);
  }),
  sha1sum: hexDigest("sha1"),
  sha256sum: hexDigest("sha256"),
  sha512sum: hexDigest("sha512"),
  toJson: fn(["any"], ({ budget }, value) => toJson(value, budget)),
  toPrettyJson: fn(["any"], ({ budget }, value) => toJson(value, budget, { pretty: true })),
  toRawJson: fn(["any"], ({ budget }, value) => toJson(value, budget, { unescaped: true })),
  mustFromJson: fn(["string"], fromJson),
  fromJson: fn(["string"], (call, text) => {
    try {
      return fromJson(call, text);
    } catch (error) {
      if (error instanceof FunctionError) return null;
      throw error;
    }
  }),
};

function fromJson({ budget }: Call, text: string): Value {
  budget.spend(text.length / 8);
  return parseJson(text, "float");
}

const BASE32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";

/** Encodes bytes as base32 with padding (RFC 4648 §6). */
export function encodeBase32(bytes: Uint8Array): string {
  const text = regroup(bytes, 8, 5)
    .map((group) => BASE32[group])
    .join("");
  return text.padEnd(Math.ceil(text.length / 8) * 8, "=");
}

/** Cuts a stream of bits into groups of another size. Zeros fill the last one. */
function regroup(groups: Iterable<number>, fromBits: number, toBits: number): number[] {
  const result: number[] = [];
  let buffer = 0;
  let bits = 0;
  for (const group of groups) {
    buffer = (buffer << fromBits) | group;
    for (bits += fromBits; bits >= toBits; bits -= toBits) result.push((buffer >> (bits - toBits)) & (2 ** toBits - 1));
  }
  return bits === 0 ? result : [...result, (buffer << (toBits - bits)) & (2 ** toBits - 1)];
}
