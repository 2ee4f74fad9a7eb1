/** Sprig's defaults and tests of types. */
import { FunctionError } from "../errors.ts";
import { deepEqual } from "../helpers/collections.ts";
import { type Functions, fn, tests, variadic } from "../values/function.ts";
import { isList, isTrue, JsonNumber, Struct, typeName, type Value } from "../values/value.ts";

export const LOGIC_FUNCTIONS: Functions = {
  ...tests({
    default: variadic(["any"], "any", (_call, fallback, ...given) => given.slice(0, 1).find(isTrue) ?? fallback),
    empty: fn(["any"], (_call, value) => !isTrue(value)),
    coalesce: variadic([], "any", (_call, ...values) => values.find(isTrue) ?? null),
    all: variadic([], "any", (_call, ...values) => values.every(isTrue)),
    any: variadic([], "any", (_call, ...values) => values.some(isTrue)),
    deepEqual: fn(["any", "any"], ({ budget }, left, right) => deepEqual(left, right, budget)),
    typeOf: fn(["any"], (_call, value) => typeName(value)),
    typeIs: fn(["string", "any"], (_call, name, value) => typeName(value) === name),
    typeIsLike: fn(["string", "any"], (_call, name, value) => [name, `*${name}`].includes(typeName(value))),
    kindOf: fn(["any"], (_call, value) => kindOf(value)),
    kindIs: fn(["string", "any"], (_call, name, value) => kindOf(value) === name),
  }),
  ternary: fn(["any", "any", "bool"], (_call, ifTrue, ifFalse, condition) => (condition ? ifTrue : ifFalse)),
  // The message may have been built from a secret. The position of the error leads to it.
  fail: fn(["string"], () => {
    throw new FunctionError("the template reports a failure");
  }),
};

function kindOf(value: Value): string {
  if (value === null) return "invalid";
  if (value instanceof JsonNumber) return "string";
  if (isList(value) || value instanceof Uint8Array) return "slice";
  return value instanceof Map ? "map" : value instanceof Struct ? "struct" : typeName(value);
}
