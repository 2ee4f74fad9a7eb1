/** What becomes of a secret's versions, by the rules of the engine. A setting that the token may not read is undefined. */
import { UNITS } from "../../components/time-units.ts";
import type { Metadata, Settings, Version } from "./store.ts";

const DEFAULT_MAX_VERSIONS = 10;
/** A version that was just deleted must look so although the browser's clock is a little behind. */
const CLOCK_SLACK_MS = 60_000;

/** The secret's own limit applies, whether it is greater or smaller than the engine's. */
export function versionsKept(secret: Settings | undefined, engine: Settings | undefined): number | undefined {
  if (secret === undefined) return undefined;
  return secret.max_versions || (engine && (engine.max_versions || DEFAULT_MAX_VERSIONS));
}

/** Returns the versions whose values the next write erases. */
export function erasedByWrite(metadata: Pick<Metadata, "versions" | "current_version">, kept: number): number[] {
  const stored = Object.entries(metadata.versions).filter(([, { destroyed }]) => !destroyed);
  return stored.map(([number]) => Number(number)).filter((number) => number <= metadata.current_version + 1 - kept);
}

/** Returns how long a new version lives, by the settings that are known; 0 for ever. The shorter time applies. */
export function lifetimeSeconds(secret: Settings | undefined, engine: Settings | undefined): number {
  const times = [secret, engine].map((each) => secondsOf(each?.delete_version_after ?? "0s")).filter(Boolean);
  // An engine with a negative time deletes nothing.
  return times.length === 0 ? 0 : Math.max(0, Math.min(...times));
}

/**
 * Says what the settings of a destination's engine take from a copy. `source` is given if all versions go along from
 * another engine, and is null if the token may not read that engine's settings.
 */
export function lossesOfCopy(target: Settings, source?: Settings | null): string[] {
  const seconds = lifetimeSeconds(undefined, target);
  const kept = target.max_versions || DEFAULT_MAX_VERSIONS;
  const keepsFewer = source === null || (source !== undefined && kept < (source.max_versions || DEFAULT_MAX_VERSIONS));
  return [
    seconds > 0 && `The destination's engine deletes each version automatically after ${durationText(seconds)}.`,
    keepsFewer &&
      `The destination's engine keeps only ${counted(kept, "version")}, unless a secret has its own setting. Older versions do not go along.`,
  ].filter((text) => text !== false);
}

/** A deletion time in the future comes from `delete_version_after`. */
export function isDeleted({ deletion_time: time }: Version, nowMs: number): boolean {
  return time !== "" && Date.parse(time) < nowMs + CLOCK_SLACK_MS;
}

/** Parses a duration as the node writes it, such as `720h0m0s`. */
export function secondsOf(duration: string): number {
  const [, sign, hours = 0, minutes = 0, seconds = 0] = /^(-?)(?:(\d+)h)?(?:(\d+)m)?(\d+)s$/.exec(duration) ?? [];
  return (sign ? -1 : 1) * (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds));
}

/** Returns a duration in the largest unit that is exact, such as "30 days". */
export function durationText(seconds: number): string {
  const [unit, size] = UNITS.find(([, each]) => seconds % each === 0) ?? ["second", 1];
  return counted(seconds / size, unit);
}

export function counted(count: number, noun: string): string {
  return `${count.toLocaleString("en")} ${noun}${count === 1 ? "" : "s"}`;
}

/** Returns "version 3", "versions 3 and 4", or the range of a longer list. */
export function versionsText(numbers: readonly number[]): string {
  if (numbers.length > 3) return `${numbers.length} versions, from ${numbers[0]} to ${numbers.at(-1)}`;
  return `version${numbers.length === 1 ? "" : "s"} ${new Intl.ListFormat("en").format(numbers.map(String))}`;
}
