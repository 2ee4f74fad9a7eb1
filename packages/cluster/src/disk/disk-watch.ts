/**
 * Decides after each check whether the disk is low and whether to grow or release the reserve. Pure: the shell measures
 * and acts, and a simulator can make up both. The disk becomes low when free space falls below a threshold, and
 * recovers, with some hysteresis, when the reserve is complete again; space gained by releasing the reserve therefore
 * does not count.
 */

import { MIB } from "@strongroom/runtime";
import { lowBytesOf } from "@strongroom/storage";
import type { DiskRoom } from "./disk-space.ts";

export interface DiskThresholds {
  /**
   * The disk is low below this many free bytes. Smaller on small file systems, but at least what writes in progress
   * need.
   */
  readonly lowBytes: number;
  /** Target size of the reserve, at most a quarter of the low threshold. */
  readonly reserveBytes: number;
}

export const DEFAULT_DISK: DiskThresholds = { lowBytes: 256 * MIB, reserveBytes: 64 * MIB };

export interface DiskVerdict {
  readonly isLow: boolean;
  readonly action: "none" | "reserve" | "release";
  readonly reserveBytes: number;
}

/** The disk recovers at this multiple of the threshold. */
const RECOVERY = 1.25;
/** The reserve is released below this fraction of the threshold. */
const CRITICAL = 0.5;

export class DiskWatch {
  readonly #thresholds: DiskThresholds;
  #isLow = false;

  constructor(thresholds: DiskThresholds) {
    this.#thresholds = thresholds;
  }

  get isLow(): boolean {
    return this.#isLow;
  }

  judge({ freeBytes, totalBytes, reservedBytes }: DiskRoom): DiskVerdict {
    const lowBytes = lowBytesOf(totalBytes, this.#thresholds.lowBytes);
    const reserveBytes = Math.min(this.#thresholds.reserveBytes, Math.floor(lowBytes / 4));
    const isReserved = reservedBytes >= reserveBytes;
    const isRoom = freeBytes >= lowBytes * RECOVERY;
    // An incomplete reserve is filled first.
    const afterReserve = freeBytes - Math.max(0, reserveBytes - reservedBytes);
    if (this.#isLow) this.#isLow = !(isReserved && isRoom);
    else this.#isLow = freeBytes < lowBytes;
    if (!isReserved && afterReserve >= lowBytes * RECOVERY)
      return { isLow: this.#isLow, action: "reserve", reserveBytes };
    const isCritical = freeBytes < lowBytes * CRITICAL;
    const action = isCritical && reservedBytes > 0 ? "release" : "none";
    return { isLow: this.#isLow, action, reserveBytes };
  }
}
