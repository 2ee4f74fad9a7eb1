/** Functions that templates call, and the check of their arguments. */
import type { Budget } from "@strongroom/runtime";
import { FunctionError } from "../errors.ts";
import { bytesOf, textOf } from "./text.ts";
import { type Dictionary, isList, JsonNumber, type List, Struct, typeName, type Value } from "./value.ts";

/** One rendering, as a function sees it. */
export interface Call<Context = unknown> {
  /** The engine charges for arguments and results. A function pays first for anything larger than its arguments. */
  readonly budget: Budget;
  readonly context: Context;
}

interface Kinds {
  string: string;
  int: bigint;
  float: number;
  bool: boolean;
  bytes: Uint8Array;
  list: List;
  map: Dictionary;
  any: Value;
}
type Kind = keyof Kinds;
type Arguments<Params extends readonly Kind[]> = { -readonly [I in keyof Params]: Kinds[Params[I]] };

/** A function returns this to have the output of a defined template as its result. */
export class Inclusion {
  readonly name: string;
  readonly data: Value;

  constructor(name: string, data: Value) {
    this.name = name;
    this.data = data;
  }
}

type Result = Value | Inclusion | Promise<Value>;

export interface TemplateFunction<Context = unknown> {
  readonly params: readonly Kind[];
  readonly rest: Kind | undefined;
  /** True if it may be given a missing key, because it tests its arguments and prints none. */
  readonly isTest?: boolean;
  readonly run: (call: Call<Context>, args: readonly Value[]) => Result;
}

export type Functions<Context = unknown> = Readonly<Record<string, TemplateFunction<Context>>>;

/** Defines a function with a fixed number of arguments. */
export function fn<const Params extends readonly Kind[], Context = unknown>(
  params: Params,
  run: (call: Call<Context>, ...args: Arguments<Params>) => Result,
): TemplateFunction<Context> {
  return { params, rest: undefined, run: (call, args) => run(call, ...(args as Arguments<Params>)) };
}

/** Defines a function that takes any number of `rest` arguments after the fixed ones. */
export function variadic<const Params extends readonly Kind[], Rest extends Kind, Context = unknown>(
  params: Params,
  rest: Rest,
  run: (call: Call<Context>, ...args: [...Arguments<Params>, ...Kinds[Rest][]]) => Result,
): TemplateFunction<Context> {
  return { params, rest, run: (call, args) => run(call, ...(args as [...Arguments<Params>, ...Kinds[Rest][]])) };
}

/** Marks functions as tests. */
export function tests(functions: Functions): Functions {
  return Object.fromEntries(Object.entries(functions).map(([name, each]) => [name, { ...each, isTest: true }]));
}

/** A struct that also has methods, such as a time. */
export abstract class StructWithMethods extends Struct {
  abstract methods(): Functions;
}

/** Converts the arguments to the kinds that the function declares. Throws `FunctionError` if they do not fit. */
export function checkArguments(
  name: string,
  { params, rest }: Pick<TemplateFunction, "params" | "rest">,
  given: readonly Value[],
): Value[] {
  const refuse = (detail: string): FunctionError => {
    const kinds = [...params.map((kind) => NOUNS[kind]), ...(rest === undefined ? [] : [`${NOUNS[rest]}...`])];
    return new FunctionError(`"${name}" takes ${kinds.join(", ") || "no arguments"}, but ${detail}`);
  };
  if (given.length < params.length || (rest === undefined && given.length > params.length)) {
    throw refuse(`got ${given.length} ${given.length === 1 ? "argument" : "arguments"}`);
  }
  return given.map((value, i) => {
    const converted = convert(value, params[i] ?? rest ?? "any");
    if (converted !== undefined) return converted;
    throw refuse(`argument ${i + 1} ${value === null ? "has no value" : `is of type ${typeName(value)}`}`);
  });
}

const NOUNS: Readonly<Record<Kind, string>> = {
  string: "string",
  int: "number",
  float: "number",
  bool: "bool",
  bytes: "bytes",
  list: "list",
  map: "map",
  any: "value",
};

function convert(value: Value, kind: Kind): Value | undefined {
  switch (kind) {
    case "any":
      return value;
    case "string":
      if (value instanceof Uint8Array) return textOf(value);
      return typeof value === "string" ? value : value instanceof JsonNumber ? value.text : undefined;
    case "bytes":
      return value instanceof Uint8Array ? value : typeof value === "string" ? bytesOf(value) : undefined;
    case "int":
      if (typeof value === "number" && Number.isSafeInteger(value)) return BigInt(value);
      return typeof value === "bigint" ? value : undefined;
    case "float":
      return typeof value === "number" || typeof value === "bigint" ? Number(value) : undefined;
    case "bool":
      return typeof value === "boolean" ? value : undefined;
    case "list":
      return value === null ? [] : isList(value) ? value : undefined;
    case "map":
      return value === null ? new Map() : value instanceof Map ? value : undefined;
  }
}
