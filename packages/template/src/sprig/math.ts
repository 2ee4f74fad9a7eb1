/** Sprig's arithmetic. Integers have 64 bits and wrap around. */
import { FunctionError } from "../errors.ts";
import { fitsInt64, parseDecimal } from "../format/numbers.ts";
import { sequence } from "../helpers/collections.ts";
import { type Functions, fn, type TemplateFunction, variadic } from "../values/function.ts";
import { integerOf, realOf, stringOf } from "./conversions.ts";

export const MATH_FUNCTIONS: Functions = {
  int: fn(["any"], (_call, value) => integerOf(value)),
  int64: fn(["any"], (_call, value) => integerOf(value)),
  float64: fn(["any"], (_call, value) => realOf(value)),
  atoi: fn(["string"], (_call, text) => {
    const value = parseDecimal(text) ?? 0n;
    return fitsInt64(value) ? value : 0n;
  }),
  toDecimal: fn(["any"], ({ budget }, value) => integerOf(`0o${stringOf(value, budget)}`)),
  add1: fn(["any"], (_call, value) => BigInt.asIntN(64, integerOf(value) + 1n)),
  add: integers((a, b) => a + b),
  sub: integers((a, b) => a - b),
  mul: integers((a, b) => a * b),
  div: integers((a, b) => a / divisor(b)),
  mod: integers((a, b) => a % divisor(b)),
  max: integers(larger),
  biggest: integers(larger),
  min: integers((a, b) => (a < b ? a : b)),
  add1f: fn(["any"], (_call, value) => toDecimals(realOf(value) + 1, decimalsOf(realOf(value)))),
  addf: reals((a, b) => toDecimals(a + b, Math.max(decimalsOf(a), decimalsOf(b)))),
  subf: reals((a, b) => toDecimals(a - b, Math.max(decimalsOf(a), decimalsOf(b)))),
  mulf: reals((a, b) => toDecimals(a * b, decimalsOf(a) + decimalsOf(b))),
  divf: reals((a, b) => toDecimals(a / divisor(b), 16)),
  maxf: reals((a, b) => Math.max(a, b)),
  minf: reals((a, b) => Math.min(a, b)),
  ceil: fn(["any"], (_call, value) => Math.ceil(realOf(value))),
  floor: fn(["any"], (_call, value) => Math.floor(realOf(value))),
  round: variadic(["any", "int"], "float", (_call, value, places, ...options) => {
    const scale = 10 ** Number(places);
    const scaled = realOf(value) * scale;
    return (scaled % 1 >= (options[0] ?? 0.5) ? Math.ceil(scaled) : Math.floor(scaled)) / scale;
  }),
  until: fn(["int"], ({ budget }, stop) => sequence({ start: 0n, stop, step: stop < 0 ? -1n : 1n }, budget)),
  untilStep: fn(["int", "int", "int"], ({ budget }, start, stop, step) => sequence({ start, stop, step }, budget)),
  seq: variadic(["int"], "int", ({ budget }, ...bounds) => {
    const start = bounds.length > 1 ? bounds[0] : 1n;
    const end = bounds.at(-1) ?? 0n;
    const direction = end < start ? -1n : 1n;
    const step = bounds.length > 2 ? (bounds[1] ?? 0n) : direction;
    return sequence({ start, stop: end + direction, step }, budget).join(" ");
  }),
};

export function divisor<T extends bigint | number>(value: T): T {
  if (Number(value) === 0) throw new FunctionError("it divides by zero");
  return value;
}

function integers(operate: (a: bigint, b: bigint) => bigint): TemplateFunction {
  return variadic(["any"], "any", (_call, ...values) =>
    values.map(integerOf).reduce((a, b) => BigInt.asIntN(64, operate(a, b))),
  );
}

function reals(operate: (a: number, b: number) => number): TemplateFunction {
  return variadic(["any"], "any", (_call, ...values) => values.map(realOf).reduce((a, b) => operate(a, b)));
}

function decimalsOf(value: number): number {
  const [mantissa = "", exponent = 0] = Math.abs(value).toExponential().split("e");
  return Math.max(0, mantissa.replace(".", "").length - 1 - Number(exponent));
}

/** Sprig computes in decimal, so that 0.1 plus 0.2 is 0.3. */
function toDecimals(value: number, decimals: number): number {
  return decimals > 100 ? value : Number(value.toFixed(decimals));
}

function larger(a: bigint, b: bigint): bigint {
  return a > b ? a : b;
}
