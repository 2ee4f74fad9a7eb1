/** Sprig's lists and dictionaries. `keys` and `values` are sorted, so that a rendering can be repeated. */
import type { Budget } from "@strongroom/runtime";
import { FunctionError } from "../errors.ts";
import { includes, merge } from "../helpers/collections.ts";
import { type Functions, fn, type TemplateFunction, variadic } from "../values/function.ts";
import { compareText } from "../values/text.ts";
import { type Dictionary, deeper, isList, isTrue, sortedEntries, type Value } from "../values/value.ts";
import { integerOf, stringOf, stringsOf } from "./conversions.ts";

const LIST = variadic([], "any", (_call, ...items) => items);
const APPEND = fn(["list", "any"], (_call, list, item) => [...list, item]);

export const COLLECTION_FUNCTIONS: Functions = {
  list: LIST,
  tuple: LIST,
  append: APPEND,
  push: APPEND,
  prepend: fn(["list", "any"], (_call, list, item) => [item, ...list]),
  concat: variadic([], "list", (_call, ...lists) => ([] as Value[]).concat(...lists)),
  first: fn(["list"], (_call, list) => list[0] ?? null),
  last: fn(["list"], (_call, list) => list.at(-1) ?? null),
  rest: fn(["list"], (_call, list) => list.slice(1)),
  initial: fn(["list"], (_call, list) => list.slice(0, -1)),
  reverse: fn(["list"], (_call, list) => list.toReversed()),
  compact: fn(["list"], (_call, list) => list.filter(isTrue)),
  has: fn(["any", "list"], ({ budget }, item, list) => includes(list, item, budget)),
  without: variadic(["list"], "any", ({ budget }, list, ...items) =>
    list.filter((item) => !includes(items, item, budget)),
  ),
  uniq: fn(["list"], ({ budget }, list) => {
    const unique: Value[] = [];
    for (const item of list) if (!includes(unique, item, budget)) unique.push(item);
    return unique;
  }),
  sortAlpha: fn(["any"], ({ budget }, list) => {
    const texts = stringsOf(list, budget);
    for (const text of texts) budget.spend(1, text.length);
    return texts.sort(compareText);
  }),
  slice: variadic(["list"], "any", (_call, list, ...bounds) => {
    if (list.length === 0) return null;
    const [start = 0, end = list.length] = bounds.map((bound) => Number(integerOf(bound)));
    if (start < 0 || start > end || end > list.length) throw new FunctionError("an index is out of range");
    return list.slice(start, end);
  }),
  chunk: fn(["int", "list"], ({ budget }, count, list) => {
    const size = Number(count);
    if (size < 1) throw new FunctionError("the size must be at least 1");
    budget.spend(list.length);
    return Array.from({ length: Math.ceil(list.length / size) }, (_item, i) => list.slice(i * size, (i + 1) * size));
  }),

  dict: variadic([], "any", ({ budget }, ...pairs) => {
    const map: Dictionary = new Map();
    for (let i = 0; i < pairs.length; i += 2)
      map.set(stringOf(pairs[i] ?? null, budget), i + 1 < pairs.length ? (pairs[i + 1] ?? null) : "");
    return map;
  }),
  get: fn(["map", "string"], (_call, map, key) => (map.has(key) ? (map.get(key) ?? null) : "")),
  set: fn(["map", "string", "any"], (_call, map, key, value) => map.set(key, value)),
  unset: fn(["map", "string"], (_call, map, key) => {
    map.delete(key);
    return map;
  }),
  hasKey: fn(["map", "string"], (_call, map, key) => map.has(key)),
  pluck: variadic(["string"], "map", (_call, key, ...maps) =>
    maps.filter((map) => map.has(key)).map((map) => map.get(key) ?? null),
  ),
  keys: variadic([], "map", ({ budget }, ...maps) =>
    maps.flatMap((map) => paidEntries(map, budget).map(([key]) => key)),
  ),
  values: fn(["map"], ({ budget }, map) => paidEntries(map, budget).map(([, value]) => value)),
  pick: variadic(
    ["map"],
    "string",
    (_call, map, ...keys) => new Map(keys.filter((key) => map.has(key)).map((key) => [key, map.get(key) ?? null])),
  ),
  omit: variadic(["map"], "string", (_call, map, ...keys) => {
    const rest = new Map(map);
    for (const key of keys) rest.delete(key);
    return rest;
  }),
  merge: merger(false),
  mergeOverwrite: merger(true),
  deepCopy: fn(["any"], ({ budget }, value) => copy(value, budget, 0)),
  dig: variadic(["string", "any", "any"], "any", (_call, ...args) => {
    let value: Value | undefined = args.at(-1);
    for (const key of args.slice(0, -2)) {
      if (!(value instanceof Map) || typeof key !== "string")
        throw new FunctionError("it takes keys, a default and nested maps");
      value = value.get(key);
      if (value === undefined) return args.at(-2) ?? null;
    }
    return value ?? null;
  }),
};

function paidEntries(map: Dictionary, budget: Budget): [string, Value][] {
  budget.spend(map.size);
  return sortedEntries(map);
}

function merger(overwrite: boolean): TemplateFunction {
  return variadic(["map"], "map", ({ budget }, target, ...sources) =>
    sources.reduce((merged, source) => merge(merged, source, { overwrite, budget }), target),
  );
}

function copy(value: Value, budget: Budget, depth: number): Value {
  budget.spend(1);
  if (isList(value)) return value.map((item) => copy(item, budget, deeper(depth)));
  return value instanceof Map
    ? new Map([...value].map(([key, item]) => [key, copy(item, budget, deeper(depth))]))
    : value;
}
