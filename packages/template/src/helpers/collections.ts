/** Operations on lists and maps that several sets of functions share. */
import type { Budget } from "@strongroom/runtime";
import { type Dictionary, deeper, isList, isTrue, JsonNumber, type List, type Value } from "../values/value.ts";

/** Compares by content, as `reflect.DeepEqual` does. */
export function deepEqual(left: Value | undefined, right: Value | undefined, budget: Budget, depth = 0): boolean {
  budget.spend(1, typeof left === "string" ? left.length : 0);
  const equal = (a: Value, b: Value | undefined): boolean => deepEqual(a, b, budget, deeper(depth));
  if (left instanceof JsonNumber && right instanceof JsonNumber) return equal(left.text, right.text);
  if (isList(left) && isList(right))
    return left.length === right.length && left.every((item, i) => equal(item, right[i]));
  if (!(left instanceof Map && right instanceof Map)) return left === right;
  budget.spend(0, left.size);
  return left.size === right.size && [...left].every(([key, item]) => equal(item, right.get(key)));
}

export function includes(list: List, value: Value, budget: Budget): boolean {
  return list.some((item) => deepEqual(item, value, budget));
}

/** Merges maps at every level into `target`. Without `overwrite`, only its missing and empty values change. */
export function merge(
  target: Dictionary,
  source: Dictionary,
  how: { overwrite: boolean; budget: Budget },
  depth = 0,
): Dictionary {
  for (const [key, value] of source) {
    how.budget.spend(1);
    const present = target.get(key);
    if (present instanceof Map && value instanceof Map) merge(present, value, how, deeper(depth));
    else if (how.overwrite || (value !== null && !isTrue(present))) target.set(key, value);
  }
  return target;
}

/** Returns the integers from `start` up to, or down to, but without `stop`. */
export function sequence(
  { start, stop, step }: { start: bigint; stop: bigint; step: bigint },
  budget: Budget,
): bigint[] {
  const numbers: bigint[] = [];
  for (let i = start; step > 0 ? i < stop : step < 0 && i > stop; i += step) {
    budget.spend(1);
    numbers.push(i);
  }
  return numbers;
}
