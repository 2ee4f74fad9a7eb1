import { formatDuration, parseDurationMs } from "@strongroom/runtime";
import { LocalError } from "../errors.ts";

/** Reads the value of a flag, such as `90s`, in milliseconds. Throws `LocalError` if it is malformed or out of range. */
export function durationFlagMs(
  flag: string,
  text: string,
  { minMs, maxMs }: { readonly minMs: number; readonly maxMs: number },
): number {
  const ms = parseDurationMs(text);
  if (ms !== undefined && ms >= minMs && ms <= maxMs) return ms;
  const [min, max] = [minMs, maxMs].map((limit) => formatDuration(limit / 1000));
  throw new LocalError(`Invalid value "${text}" for flag -${flag}: use a duration from ${min} to ${max}, such as 90s.`);
}
