/**
 * All randomness of a simulation, as one sequence of small numbers drawn on demand. Zero is always the harmless choice:
 * no fault, the smallest delay, the first node. Normally a seed provides the numbers; to explain a failure they come
 * from a list that a shrinker shortens and zeroes, beyond whose end every choice is zero.
 */
import type { Random } from "@strongroom/runtime";
import { SeededRandom } from "@strongroom/runtime/testing";

/** The resolution of a probability. */
const PARTS = 10_000;

export class Choices implements Random {
  readonly #random: SeededRandom | undefined;
  readonly #given: readonly number[];
  readonly #recorded: number[] | undefined;
  #drawn = 0;

  private constructor(parts: { random?: SeededRandom; given?: readonly number[]; recorded?: number[] }) {
    this.#random = parts.random;
    this.#given = parts.given ?? [];
    this.#recorded = parts.recorded;
  }

  /** Determined by `seed`. `recorded`, if given, receives the drawn numbers. */
  static seeded(seed: number, recorded?: number[]): Choices {
    const random = new SeededRandom(seed);
    return new Choices(recorded === undefined ? { random } : { random, recorded });
  }

  /** From a recorded sequence. */
  static given(sequence: readonly number[]): Choices {
    return new Choices({ given: sequence });
  }

  /** The number of draws so far. */
  get drawn(): number {
    return this.#drawn;
  }

  below(bound: number): number {
    if (bound <= 1) return 0;
    const at = this.#drawn++;
    if (this.#random !== undefined) {
      const value = this.#random.below(bound);
      this.#recorded?.push(value);
      return value;
    }
    const value = this.#given[at] ?? 0;
    return value < bound ? value : value % bound;
  }

  /** True in `percent` of a hundred draws, and never for a drawn zero. */
  chance(percent: number): boolean {
    return percent > 0 && this.below(PARTS) >= PARTS - percent * (PARTS / 100);
  }

  /** A number from `low` to `high`, inclusive. */
  between(low: number, high: number): number {
    return low + this.below(high - low + 1);
  }

  /** In `percent` of a hundred draws a number from 1 to `bound`, otherwise 0. */
  some(percent: number, bound: number): number {
    return this.chance(percent) ? 1 + this.below(bound) : 0;
  }

  /** One of `items`, which must not be empty. Zero chooses the first. */
  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)] as T;
  }
}
