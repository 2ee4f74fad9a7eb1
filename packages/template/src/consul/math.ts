/** consul-template's arithmetic. The piped value is the left operand, so `5 | subtract 2` is 3. */
import { FunctionError } from "../errors.ts";
import { numberOfJson } from "../format/numbers.ts";
import { divisor } from "../sprig/math.ts";
import { type Functions, fn, type TemplateFunction } from "../values/function.ts";
import { JsonNumber, typeName, type Value } from "../values/value.ts";

export const MATH_FUNCTIONS: Functions = {
  add: operator(
    (a, b) => a + b,
    (a, b) => a + b,
  ),
  subtract: operator(
    (a, b) => a - b,
    (a, b) => a - b,
  ),
  multiply: operator(
    (a, b) => a * b,
    (a, b) => a * b,
  ),
  divide: operator(
    (a, b) => a / divisor(b),
    (a, b) => a / b,
  ),
  modulo: operator((a, b) => a % divisor(b)),
  minimum: selector((a, b) => a < b),
  maximum: selector((a, b) => a > b),
};

function operator(
  integer: (a: bigint, b: bigint) => bigint,
  real?: (a: number, b: number) => number,
): TemplateFunction {
  return fn(["any", "any"], (_call, right, left) => {
    const [a, b] = [numberOf(left), numberOf(right)];
    if (typeof a === "bigint" && typeof b === "bigint") return BigInt.asIntN(64, integer(a, b));
    if (real === undefined) throw new FunctionError("it takes integers");
    return real(Number(a), Number(b));
  });
}

function selector(prefers: (a: bigint | number, b: bigint | number) => boolean): TemplateFunction {
  return fn(["any", "any"], (_call, right, left) => numberOf(prefers(numberOf(left), numberOf(right)) ? left : right));
}

function numberOf(value: Value): bigint | number {
  if (value instanceof JsonNumber) return numberOfJson(value.text);
  if (typeof value === "bigint" || typeof value === "number") return value;
  throw new FunctionError(`a value of type ${typeName(value)} is not a number; use parseInt or parseFloat`);
}
