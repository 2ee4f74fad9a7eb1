/**
 * The row that says how far the log time was ahead of the clocks when the last backup began (docs/formats/timelines.md). It is in
 * clear text, because a restore dates that backup without any key. A cluster whose clocks were always right has none.
 */
import { fromUtf8, utf8 } from "@strongroom/runtime";
import { KEY_KIND, makeKey } from "./keys.ts";

export const CLOCK_LEAD_KEY: Uint8Array = makeKey(KEY_KIND.cluster, Uint8Array.of(9));

export function encodeClockLead(leadMs: number): Uint8Array {
  return utf8(JSON.stringify({ leadMs }));
}

export function decodeClockLead(value: Uint8Array | undefined): number {
  return value === undefined ? 0 : (JSON.parse(fromUtf8(value)) as { readonly leadMs: number }).leadMs;
}
