/** Evaluates the values of a configuration's `initialize` blocks. */
import { readFileSync } from "node:fs";
import { asError, StrongroomError } from "@strongroom/runtime";
import type { InitialObject, InitialValue } from "../config/index.ts";

/** The message names no value: it may be a secret. */
class InitialValueError extends StrongroomError {
  readonly code = "initial_value";
}

export interface ValueWorld {
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Earlier requests and responses, by `block.name`. */
  readonly requests: Map<string, InitialValue>;
  readonly responses: Map<string, InitialValue>;
}

/**
 * Throws `InitialValueError` if the environment or a file lacks what `value` needs. Called before anything is created, so
 * that the configuration can still be corrected.
 */
export function requireSources(value: InitialValue, environment: ValueWorld["environment"]): void {
  if (typeof value !== "object") return;
  const source = Array.isArray(value) ? undefined : (value as InitialObject)["eval_source"];
  if (source === "env" || source === "file")
    read(value as InitialObject, { environment, requests: new Map(), responses: new Map() });
  else for (const inner of Object.values(value)) requireSources(inner as InitialValue, environment);
}

/** Replaces every object with `eval_source`. Throws `InitialValueError`. */
export function evaluate(value: InitialValue, world: ValueWorld): InitialValue {
  if (Array.isArray(value)) return value.map((item: InitialValue) => evaluate(item, world));
  if (typeof value !== "object") return value;
  const object = value as InitialObject;
  if (object["eval_source"] === undefined)
    return Object.fromEntries(Object.entries(object).map(([key, inner]) => [key, evaluate(inner, world)]));
  return converted(read(object, world), textOf(object["eval_type"]), textOf(object["eval_source"]));
}

/** Returns a value as text. Throws `InitialValueError` for lists and objects. */
export function textOf(value: InitialValue | undefined): string {
  if (value === undefined || typeof value === "object")
    throw new InitialValueError("a list or an object stands where the configuration needs a text");
  return String(value);
}

function read(source: InitialObject, { environment, requests, responses }: ValueWorld): InitialValue {
  const text = (key: string): string => textOf(source[key]);
  switch (text("eval_source")) {
    case "env": {
      const value = environment[text("env_var")];
      if (value === undefined && source["require_present"] === true)
        throw new InitialValueError(`the environment has no ${text("env_var")}`);
      return value ?? "";
    }
    case "file":
      try {
        return readFileSync(text("path"), "utf8");
      } catch (cause) {
        throw new InitialValueError(`${text("path")} cannot be read: ${asError(cause).message}`, { cause });
      }
    case "request":
      return select(requests, `${text("initialize_name")}.${text("request_name")}`, source["field_selector"]);
    default:
      return select(responses, `${text("initialize_name")}.${text("response_name")}`, source["field_selector"]);
  }
}

function select(
  from: ReadonlyMap<string, InitialValue>,
  name: string,
  selector: InitialValue | undefined,
): InitialValue {
  const path = Array.isArray(selector) ? selector.map(textOf) : [textOf(selector)];
  let value = from.get(name);
  if (value === undefined) throw new InitialValueError(`there is no earlier request ${name}`);
  for (const key of path) {
    value = typeof value === "object" && Object.hasOwn(value, key) ? (value as InitialObject)[key] : undefined;
    if (value === undefined || value === null) throw new InitialValueError(`${name} has no field ${path.join(".")}`);
  }
  return value;
}

function converted(value: InitialValue, type: string, source: string): InitialValue {
  const wrong = (): never => {
    throw new InitialValueError(`a value from ${source} is no ${type}`);
  };
  switch (type) {
    case "string":
      return typeof value === "object" ? wrong() : String(value);
    case "int":
    case "float64": {
      const number = typeof value === "string" && value.trim() === "" ? Number.NaN : Number(value);
      return Number.isNaN(number) || (type === "int" && !Number.isSafeInteger(number)) ? wrong() : number;
    }
    case "bool":
      return value === true || value === "true" || (value !== false && value !== "false" ? wrong() : false);
    case "[]string":
      return Array.isArray(value) ? value.map(textOf) : typeof value === "string" ? [value] : wrong();
    case "map":
      return typeof value === "object" && !Array.isArray(value) ? value : wrong();
    default:
      return value;
  }
}
