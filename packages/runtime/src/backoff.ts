import type { Random } from "./random.ts";

export interface Backoff {
  /** The number of failures before the present one. */
  readonly failures: number;
  /** The limit of the first pause. Default: 100. */
  readonly minMs?: number;
  readonly maxMs: number;
}

/**
 * Returns a pause whose limit doubles with each failure. The pause lies in the upper half below that limit, at random, so
 * that clients do not all return at once after an outage.
 */
export function backoffMs({ random }: { readonly random: Random }, { failures, minMs = 100, maxMs }: Backoff): number {
  const halfMs = Math.ceil(Math.min(maxMs, minMs * 2 ** Math.min(failures, 64)) / 2);
  return halfMs === 0 ? 0 : halfMs + random.below(halfMs);
}
