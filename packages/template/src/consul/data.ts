/** consul-template's functions on lists and maps, and its scratch pad. */
import { FunctionError } from "../errors.ts";
import { parseDecimal } from "../format/numbers.ts";
import { includes, merge, sequence } from "../helpers/collections.ts";
import { split } from "../helpers/strings.ts";
import { type Call, type Functions, fn, StructWithMethods, variadic } from "../values/function.ts";
import { type Dictionary, isList, plain, sortedEntries, type Value } from "../values/value.ts";

export const DATA_FUNCTIONS: Functions = {
  in: fn(["any", "any"], (call, whole, part) => has(call, whole, part)),
  contains: fn(["any", "any"], (call, part, whole) => has(call, whole, part)),
  containsAll: fn(["list", "any"], (call, parts, whole) => parts.every((part) => has(call, whole, part))),
  containsAny: fn(["list", "any"], (call, parts, whole) => parts.some((part) => has(call, whole, part))),
  containsNone: fn(["list", "any"], (call, parts, whole) => !parts.some((part) => has(call, whole, part))),
  containsNotAll: fn(["list", "any"], (call, parts, whole) => !parts.every((part) => has(call, whole, part))),
  mergeMap: fn(["map", "map"], ({ budget }, target, source) => merge(target, source, { overwrite: false, budget })),
  mergeMapWithOverride: fn(["map", "map"], ({ budget }, target, source) =>
    merge(target, source, { overwrite: true, budget }),
  ),
  explodeMap: fn(["map"], ({ budget }, flat) => {
    const root: Dictionary = new Map();
    for (const [path, value] of sortedEntries(flat)) {
      const names = split(path, "/", budget);
      budget.spend(names.length);
      const last = names.pop() ?? "";
      const folder = names.reduce(mapIn, root);
      if (last !== "") folder.set(last, value);
    }
    return root;
  }),
  loop: variadic(["any"], "any", ({ budget }, ...bounds) => {
    if (bounds.length > 2) throw new FunctionError("it takes one or two numbers");
    const [stop = 0n, start = 0n] = bounds.map(boundOf).reverse();
    return sequence({ start, stop, step: 1n }, budget);
  }),
  scratch: fn([], (call) => SCRATCHES.getOrInsertComputed(call, () => new Scratch())),
};

function has({ budget }: Call, whole: Value, part: Value): boolean {
  if (isList(whole)) return includes(whole, part, budget);
  if (typeof whole !== "string" || typeof part !== "string") return false;
  budget.spend(1, whole.length);
  return whole.includes(part);
}

function boundOf(value: Value): bigint {
  const text = plain(value);
  const bound = typeof text === "string" ? parseDecimal(text || "0") : text;
  if (typeof bound !== "bigint") throw new FunctionError("a bound is not an integer");
  return bound;
}

/** Returns the map under a key, and creates it if the key is missing. */
function mapIn(parent: Dictionary, key: string): Dictionary {
  const child = parent.get(key) ?? new Map<string, Value>();
  if (!(child instanceof Map)) throw new FunctionError("a key holds a value where a map is needed");
  parent.set(key, child);
  return child;
}

const SCRATCHES = new WeakMap<Call, Scratch>();

/** Holds values for one rendering. The methods that end in X keep a value that is already set. */
class Scratch extends StructWithMethods {
  readonly #values: Dictionary = new Map();

  constructor() {
    super("Scratch", {});
  }

  override methods(): Functions {
    const values = this.#values;
    const put = (map: Dictionary, key: string, value: Value, overwrite: boolean): string => {
      if (overwrite || !map.has(key)) map.set(key, value);
      return "";
    };
    return {
      Key: fn(["string"], (_call, key) => values.has(key)),
      Get: fn(["string"], (_call, key) => values.get(key) ?? null),
      Set: fn(["string", "any"], (_call, key, value) => put(values, key, value, true)),
      SetX: fn(["string", "any"], (_call, key, value) => put(values, key, value, false)),
      MapSet: fn(["string", "string", "any"], (_call, name, key, value) => put(mapIn(values, name), key, value, true)),
      MapSetX: fn(["string", "string", "any"], (_call, name, key, value) =>
        put(mapIn(values, name), key, value, false),
      ),
      MapValues: fn(["string"], (_call, name) => {
        const map = values.get(name);
        return map instanceof Map ? sortedEntries(map).map(([, value]) => value) : [];
      }),
    };
  }
}
