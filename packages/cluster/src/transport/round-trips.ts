/**
 * Measures the distance to a peer. A ping carries the time at which it was sent, and the pong returns it, so that late and
 * dropped pongs mislead nobody. Only the fastest of several counts: a busy machine delays many pings, but not all.
 */

/** The size of a ping's payload. */
export const STAMP_BYTES = 8;
const PINGS = 10;

export class RoundTrips {
  readonly #recentMs: number[] = [];

  /** The fastest of the last ten round trips; undefined until there were ten. */
  get fastestMs(): number | undefined {
    return this.#recentMs.length < PINGS ? undefined : Math.min(...this.#recentMs);
  }

  /** Takes the payload of a pong. One that is no stamp of this node is ignored. */
  returned(stamp: Uint8Array, nowMs: number): void {
    if (stamp.length !== STAMP_BYTES) return;
    const tookMs = nowMs - new DataView(stamp.buffer, stamp.byteOffset).getFloat64(0);
    if (!Number.isFinite(tookMs) || tookMs < 0) return;
    if (this.#recentMs.push(tookMs) > PINGS) this.#recentMs.shift();
  }
}

/** Returns the payload of a ping that is sent now. */
export function stampOf(nowMs: number): Uint8Array {
  const stamp = new Uint8Array(STAMP_BYTES);
  new DataView(stamp.buffer).setFloat64(0, nowMs);
  return stamp;
}
