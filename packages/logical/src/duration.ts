/** Durations as Vault's clients write them: Go's notation, with `d` for days. Stored as whole seconds. */
import { parseNanoseconds } from "@strongroom/runtime";
import { parseInteger } from "./json/document.ts";

/** The limit of Go's 64-bit nanoseconds: 292 years. */
const MAX_SECONDS = 9_223_372_036;

/**
 * Whole seconds, truncated: "90" (seconds), "1h30m", "1.5h", "-10s", "50d". `undefined` for anything else, including an
 * empty text and values that Go could not hold.
 */
export function parseDuration(text: string): number | undefined {
  const plain = parseInteger(text);
  if (plain !== undefined) return inRange(plain);
  const nanoseconds = parseNanoseconds(text);
  return nanoseconds === undefined ? undefined : inRange(Number(nanoseconds / 1_000_000_000n));
}

function inRange(seconds: number): number | undefined {
  if (Math.abs(seconds) > MAX_SECONDS) return undefined;
  // Avoids negative zero: "-300ms" is 0.
  return seconds === 0 ? 0 : seconds;
}

/** Formats a duration as Go does: "0s", "1m0s", "3h25m19s", "-1s". */
export function formatDuration(seconds: number): string {
  const sign = seconds < 0 ? "-" : "";
  const total = Math.abs(seconds);
  const hours = Math.floor(total / 3600);
  const minutes = Math.floor(total / 60) % 60;
  if (hours > 0) return `${sign}${hours}h${minutes}m${total % 60}s`;
  if (minutes > 0) return `${sign}${minutes}m${total % 60}s`;
  return `${sign}${total}s`;
}
