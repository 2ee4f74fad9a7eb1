/**
 * Nonces against replays (RFC 8555 §6.5). A nonce is its expiry, random bytes and a MAC, so issuing one stores nothing and
 * any node can check it. Its use is stored in the request's transaction, so the whole cluster accepts it once.
 */
import { createHmac, timingSafeEqual } from "node:crypto";
import type { RequestContext } from "@strongroom/logical";
import type { AcmeConfig } from "./config-row.ts";
import { isScheduled, scheduleDeletion } from "./expiry.ts";
import { AcmeProblem } from "./problem.ts";

const LIFETIME_MS = 15 * 60_000;
const TIME_BYTES = 6;
const BODY_BYTES = TIME_BYTES + 14;
const MAC_BYTES = 16;
/** 36 bytes leave no spare bits in base64url, so a nonce has only one spelling. */
const NONCE = /^[\w-]{48}$/;

export function newNonce({ entropy, nowMs }: RequestContext, config: AcmeConfig): string {
  const body = Buffer.from(entropy.bytes(BODY_BYTES));
  body.writeUIntBE(Math.floor(nowMs) + LIFETIME_MS, 0, TIME_BYTES);
  return Buffer.concat([body, macOf(body, config)]).toString("base64url");
}

/** Returns the function that uses the nonce up. Throws `AcmeProblem`. */
export function checkNonce({ storage, nowMs }: RequestContext, config: AcmeConfig, nonce: string): () => void {
  const bytes = Buffer.from(nonce, "base64url");
  if (NONCE.test(nonce) && timingSafeEqual(macOf(bytes.subarray(0, BODY_BYTES), config), bytes.subarray(BODY_BYTES))) {
    const expiry = { id: nonce, expiresMs: bytes.readUIntBE(0, TIME_BYTES) };
    if (expiry.expiresMs > nowMs && !isScheduled(storage, expiry)) return () => scheduleDeletion(storage, expiry, []);
  }
  throw new AcmeProblem("badNonce", "the nonce is invalid, expired or used: repeat the request with a new one");
}

function macOf(body: Uint8Array, { nonceKey }: AcmeConfig): Uint8Array {
  return createHmac("sha256", nonceKey).update(body).digest().subarray(0, MAC_BYTES);
}
