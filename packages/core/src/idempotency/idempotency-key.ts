/**
 * Keys of the rows of idempotency keys: `30 ‖ minute ‖ HMAC`, so that those of one minute form a range and the sweep
 * needs no index. The minute is part of the idempotency key, since a UUIDv7 begins with the time. `30 ‖ ff…ff ‖ slot`
 * are the sweep's fences.
 */
import { assert, ByteReader, ByteWriter, fromHex, MINUTE_MS } from "@strongroom/runtime";
import { KEY_KIND, type KeyRange, makeKey } from "@strongroom/storage";

const UUID_V7 = /^[0-9a-f]{8}-[0-9a-f]{4}-7[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/i;
/** Above every minute that an idempotency key can contain: 2^48 milliseconds are fewer minutes. */
const FENCES = 2 ** 48 - 1;
const BUCKET_MINUTES = 10;
/**
 * Idempotency keys are accepted until ten minutes after their time and swept after twenty. So a bucket that is being
 * swept is never one that requests still use, and neither is any bucket with the same slot for another hour. A fence
 * therefore stops only late proposals.
 */
const FENCE_SLOTS = 8;

export interface IdempotencyKey {
  readonly bytes: Uint8Array;
  /** Unix time by the client's clock. */
  readonly timeMs: number;
}

/** Parses a UUIDv7 (RFC 9562 §5.7) in text form, in either case; undefined for anything else. */
export function parseIdempotencyKey(text: string): IdempotencyKey | undefined {
  if (!UUID_V7.test(text)) return undefined;
  const hex = text.replaceAll("-", "");
  return { bytes: fromHex(hex), timeMs: Number.parseInt(hex.slice(0, 12), 16) };
}

/** `mac` has 32 bytes. */
export function idempotencyRowKey(id: IdempotencyKey, mac: Uint8Array): Uint8Array {
  assert(mac.length === 32, "an idempotency key is stored under 32 bytes");
  return makeKey(KEY_KIND.idempotencyKey, u48(minuteOf(id.timeMs)), mac);
}

/** The minute in a row's key. */
export function minuteOfKey(key: Uint8Array): number {
  return new ByteReader(key, 1).u48();
}

/** The rows whose minute ended more than `ageMinutes` before `nowMs`; undefined if there can be none. */
export function olderThan(ageMinutes: number, nowMs: number): KeyRange | undefined {
  const before = minuteOf(nowMs) - ageMinutes;
  if (before <= 0) return undefined;
  return { gte: makeKey(KEY_KIND.idempotencyKey), lt: makeKey(KEY_KIND.idempotencyKey, u48(before)) };
}

/** Minutes are swept in buckets: a fence for one minute covers its whole bucket. */
export function bucketOf(minute: number): number {
  return Math.floor(minute / BUCKET_MINUTES);
}

/** The fence row of `bucket`: writes with an idempotency key in it guard the row, and the sweep changes it first. */
export function fenceKey(bucket: number): Uint8Array {
  return makeKey(KEY_KIND.idempotencyKey, u48(FENCES), Uint8Array.of(bucket % FENCE_SLOTS));
}

export function minuteOf(timeMs: number): number {
  return Math.floor(timeMs / MINUTE_MS);
}

function u48(value: number): Uint8Array {
  return new ByteWriter(6).u48(value).finish();
}
