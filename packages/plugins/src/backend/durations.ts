/** The protocol counts in nanoseconds, and we count in seconds. */

const SECOND = 1_000_000_000n;

export function nanosecondsOf(seconds: number): bigint {
  return BigInt(Math.round(seconds)) * SECOND;
}

/** Rounds up, because 0 means the default. A negative duration means the default too. */
export function secondsOf(nanoseconds: bigint | undefined): number {
  return nanoseconds === undefined || nanoseconds <= 0n ? 0 : Number((nanoseconds + SECOND - 1n) / SECOND);
}
