/** Sprig's functions that give another result at every rendering. */
import { hash as digest } from "node:crypto";
import { randomBelow, randomUuid, toBase64 } from "@strongroom/runtime";
import bcrypt from "bcryptjs";
import { FunctionError } from "../errors.ts";
import type { World } from "../helpers/time.ts";
import { type Call, type Functions, fn, type TemplateFunction, variadic } from "../values/function.ts";
import { bytesOf } from "../values/text.ts";

const MAX_RANDOM_LENGTH = 65_536;
const BCRYPT_STEPS = 50_000;

export const RANDOM_FUNCTIONS: Functions<World> = {
  randAlphaNum: characters(/[A-Za-z\d]/),
  randAlpha: characters(/[A-Za-z]/),
  randNumeric: characters(/\d/),
  randAscii: characters(/[ -~]/),
  randBytes: fn(["int"], ({ context }: Call<World>, count) => toBase64(context.entropy.bytes(lengthOf(count)))),
  randInt: fn(["int", "int"], ({ context }: Call<World>, min, max) => {
    if (max <= min) throw new FunctionError("the maximum must be above the minimum");
    return min + (BigInt(`0x${Buffer.from(context.entropy.bytes(16)).toString("hex")}`) % (max - min));
  }),
  uuidv4: fn([], ({ context }: Call<World>) => randomUuid(context.entropy)),
  bcrypt: fn(["string"], hash),
  shuffle: fn(["string"], ({ budget, context }: Call<World>, text) => {
    const pool = Array.from(text);
    budget.spend(4 * lengthOf(BigInt(pool.length)));
    return Array.from(text, () => pool.splice(randomBelow(context.entropy, pool.length), 1)[0]).join("");
  }),
  // The third argument is that of external-secrets' own copy of Sprig.
  htpasswd: variadic(["string", "string"], "string", (call: Call<World>, username, password, ...algorithms) => {
    if (algorithms.length > 1)
      throw new FunctionError("htpasswd takes a username, a password and at most one algorithm");
    if (username.includes(":")) throw new FunctionError('a username must not contain ":"');
    if (algorithms[0] === "sha") return `${username}:{SHA}${digest("sha1", bytesOf(password), "base64")}`;
    return `${username}:${hash(call, password)}`;
  }),
};

function lengthOf(count: bigint): number {
  if (count < 0 || count > MAX_RANDOM_LENGTH)
    throw new FunctionError(`a length must be from 0 to ${MAX_RANDOM_LENGTH}`);
  return Number(count);
}

/** Draws bytes and drops those outside the class, so that all of its characters are equally likely. */
function characters(allowed: RegExp): TemplateFunction<World> {
  return fn(["int"], ({ budget, context }: Call<World>, count) => {
    const length = lengthOf(count);
    budget.spend(length);
    let text = "";
    while (text.length < length) {
      const drawn = Array.from(context.entropy.bytes(256), (byte) => String.fromCharCode(byte & 0x7f));
      text += drawn.filter((character) => allowed.test(character)).join("");
    }
    return text.slice(0, length);
  });
}

function hash({ budget, context }: Call<World>, password: string): string {
  if (bcrypt.truncates(password)) throw new FunctionError("bcrypt takes at most 72 bytes");
  budget.spend(BCRYPT_STEPS);
  return bcrypt.hashSync(password, `$2a$10$${bcrypt.encodeBase64(context.entropy.bytes(16), 16)}`);
}
