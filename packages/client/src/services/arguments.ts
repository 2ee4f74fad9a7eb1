/** Converts the caller's arguments to fields of messages. Each function throws `ClientOptionsError`. */
import { utf8 } from "@strongroom/runtime";
import { ClientOptionsError } from "../errors.ts";
import { stringifyJson } from "../json.ts";
import { TIMER_MS_MAX } from "../transport/signals.ts";

const UINT32_MAX = 2 ** 32 - 1;

export function wholeNumber(value: number, name: string): bigint {
  if (!Number.isSafeInteger(value) || value < 0) {
    throw new ClientOptionsError(`${name} must be a whole number of at least 0`);
  }
  return BigInt(value);
}

export function optionalNumber(value: number | undefined, name: string): bigint | undefined {
  return value === undefined ? undefined : wholeNumber(value, name);
}

/** Undefined becomes 0, which selects the server's default. */
export function uint32(value: number | undefined, name: string): number {
  if (value === undefined) return 0;
  if (wholeNumber(value, name) > UINT32_MAX) throw new ClientOptionsError(`${name} must be at most ${UINT32_MAX}`);
  return value;
}

/** Strings are encoded as UTF-8. */
export function bytes(value: string | Uint8Array, name: string): Uint8Array {
  if (typeof value === "string") return utf8(value);
  if (ArrayBuffer.isView(value)) return value;
  throw new ClientOptionsError(`${name} must be a string or a Uint8Array`);
}

/** Bytes pass unchanged. */
export function jsonBytes(data: object | Uint8Array): Uint8Array {
  return data instanceof Uint8Array ? data : utf8(stringifyJson(data));
}

/** Returns a time that one timer can wait. */
export function delayMs(value: number, name: string): number {
  if (typeof value === "number" && value >= 0 && value <= TIMER_MS_MAX) return Math.ceil(value);
  throw new ClientOptionsError(`${name} must be a number from 0 to ${TIMER_MS_MAX}`);
}
