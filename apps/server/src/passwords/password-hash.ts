/**
 * Slow password hashes: argon2id (RFC 9106) in the PHC string format for passwords that are set here, and bcrypt for
 * imported hashes. Each call blocks for tens of milliseconds, so they run on a separate thread.
 */
import { argon2Sync, timingSafeEqual } from "node:crypto";
import type { Entropy } from "@strongroom/runtime";
import { compareSync } from "bcryptjs";

/** OWASP's first recommendation for argon2id: 19 MiB, two passes, one lane. */
const PARAMETERS = { memory: 19_456, passes: 2, parallelism: 1, tagLength: 32 };
const SALT_BYTES = 16;

const PHC = /^\$argon2id\$v=19\$m=(\d{1,7}),t=(\d{1,2}),p=(\d{1,2})\$([A-Za-z0-9+/]{11,86})\$([A-Za-z0-9+/]{16,86})$/;
const BCRYPT = /^\$2[aby]\$/;

export function hashPassword(password: Uint8Array, entropy: Entropy): string {
  const salt = entropy.bytes(SALT_BYTES);
  const hash = argon2Sync("argon2id", { ...PARAMETERS, message: password, nonce: salt });
  const { memory, passes, parallelism } = PARAMETERS;
  return `$argon2id$v=19$m=${memory},t=${passes},p=${parallelism}$${base64(salt)}$${base64(hash)}`;
}

/** Takes as long for an invalid `hash` as for one from `hashPassword`. */
export function verifyPassword(password: Uint8Array, hash: string): boolean {
  if (BCRYPT.test(hash)) return compareSync(Buffer.from(password).toString("utf8"), hash);
  const [, memory, passes, lanes, salt = "", expected = ""] = PHC.exec(hash) ?? [];
  if (memory === undefined) {
    argon2Sync("argon2id", { ...PARAMETERS, message: password, nonce: new Uint8Array(SALT_BYTES) });
    return false;
  }
  const wanted = Buffer.from(expected, "base64");
  const cost = { memory: Number(memory), passes: Number(passes), parallelism: Number(lanes) };
  const nonce = Buffer.from(salt, "base64");
  const computed = argon2Sync("argon2id", { ...cost, message: password, nonce, tagLength: wanted.length });
  return timingSafeEqual(computed, wanted);
}

/** Without padding, as in the PHC format. */
function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64").replaceAll("=", "");
}
