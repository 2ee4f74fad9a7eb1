/** Draws for the scenes of an archive. */
import { present, type Random } from "@strongroom/runtime";

export function pick<T>(random: Random, items: readonly T[]): T {
  return present(items[random.below(items.length)], "there is something to pick");
}

/** A whole number from `least` to `most`. */
export function between(random: Random, least: number, most: number): number {
  return least + random.below(most - least + 1);
}
