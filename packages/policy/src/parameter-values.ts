/**
 * Compares one parameter with the values that a rule lists for it. A value is compared as it was written, and, for a
 * declared field, as its handler gets it. The rule's values are converted like the request's.
 */
import {
  elementsOf,
  encodeJson,
  type FieldElement,
  type FieldSchema,
  isCollection,
  JsonNode,
  parseJson,
  STORED_JSON_LIMITS,
} from "@strongroom/logical";
import { orUndefined } from "@strongroom/runtime";
import type { ParameterValue } from "./policy.ts";

export const ANY = "*";

/** A member of a body, or the values of a query's parameter. */
export type Given = JsonNode | string | readonly string[];

type Values = readonly ParameterValue[];

/** A parameter's value, decoded. */
export class ComparedValue {
  readonly #written: Decoded;
  readonly #schema: FieldSchema | undefined;
  /** Undefined if the value is compared only as it was written. */
  readonly #elements: ReadonlySet<FieldElement> | undefined;

  constructor(given: Given, schema: FieldSchema | undefined) {
    const elements = schema && elementsOf(schema, given);
    this.#written = decoded(given);
    this.#schema = schema;
    this.#elements = elements && new Set(elements);
  }

  /** An upper bound for the characters that a comparison with `values` reads. */
  cost(values: Values): number {
    const written = typeof this.#written === "string" ? this.#written.length * values.filter(searches).length : 0;
    const rule = this.#converted(values);
    if (rule === undefined) return values.length + written;
    const elements = [...(this.#elements ?? [])];
    const length = elements.reduce<number>((sum, element) => sum + String(element).length, 0);
    const globs = [rule.singles, ...rule.wholes].flatMap((patterns) => patterns.globs);
    const anchored = globs.reduce((sum, glob) => sum + GLOB_COST + glob.length, 0) * elements.length;
    return values.length + Math.max(written, length * globs.filter(searches).length) + anchored;
  }

  /** True if an element is among `values`, or if the value contains all of a list or a map among them. */
  isDeniedBy(values: Values): boolean {
    if (isAmong(this.#written, values)) return true;
    const [rule, elements] = [this.#converted(values), this.#elements];
    if (rule === undefined || elements === undefined) return false;
    return (
      rule.any ||
      some(elements, (element) => matches(rule.singles, element)) ||
      rule.wholes.some((whole) => (whole.size === 0 ? elements.size === 0 : isWithin(whole, elements)))
    );
  }

  /**
   * True if each element is among `values`, or if the value equals a list or a map among them. An empty list must be
   * listed itself, because it often lifts a restriction.
   */
  isAllowedBy(values: Values): boolean {
    const [rule, elements, type] = [this.#converted(values), this.#elements, this.#schema?.type];
    if (rule === undefined || elements === undefined || type === undefined) return isAmong(this.#written, values);
    // A pattern such as "*m" can match a duration only as it was written.
    if (!isCollection(type) && elements.size === 1 && isAmong(this.#written, values)) return true;
    // A tool that writes such a list back as one text would turn the element "team-a,admin" into two.
    const isAtom = (element: FieldElement): boolean => type !== "comma-string-slice" || !String(element).includes(",");
    const covers = (patterns: Patterns): boolean =>
      every(elements, (element) => (isAtom(element) ? matches(patterns, element) : patterns.literals.has(element)));
    return (
      rule.any ||
      (elements.size > 0 && covers(rule.singles)) ||
      rule.wholes.some((whole) => isWithin(whole, elements) && covers(whole))
    );
  }

  #converted(values: Values): ConvertedValues | undefined {
    if (this.#schema === undefined || this.#elements === undefined) return undefined;
    const bySchema = CONVERTED.get(values) ?? new WeakMap<FieldSchema, ConvertedValues>();
    const rule = bySchema.get(this.#schema) ?? convert(values, this.#schema);
    CONVERTED.set(values, bySchema.set(this.#schema, rule));
    return rule;
  }
}

/** The work of trying a pattern on an element, in characters. */
const GLOB_COST = 16;

interface Patterns {
  readonly literals: ReadonlySet<FieldElement>;
  readonly globs: readonly string[];
  readonly size: number;
}

/** A rule's values for one field. */
interface ConvertedValues {
  readonly any: boolean;
  /** The values that name one element. */
  readonly singles: Patterns;
  /** Lists, maps, and texts with no element or several. */
  readonly wholes: readonly Patterns[];
}

const CONVERTED = new WeakMap<Values, WeakMap<FieldSchema, ConvertedValues>>();

function convert(values: Values, schema: FieldSchema): ConvertedValues {
  const singles: FieldElement[] = [];
  const wholes: Patterns[] = [];
  for (const value of values) {
    const isText = typeof value === "string";
    const input = isText ? value : asJson(value);
    const elements = input === undefined ? undefined : elementsOf(schema, input);
    if (elements === undefined) {
      // A pattern such as "team*" is no entry of a map, but can match one.
      if (isText && schema.type === "kv-pairs") singles.push(value);
    } else if (typeof value !== "object" && elements.length === 1) singles.push(...elements);
    else wholes.push(patternsOf(elements, isText));
  }
  return { any: values.includes(ANY), singles: patternsOf(singles, true), wholes };
}

/** Undefined for a value that no body can contain, such as one that is nested too deeply. */
function asJson(value: ParameterValue): JsonNode | undefined {
  return orUndefined(() => parseJson(encodeJson(value), STORED_JSON_LIMITS).root);
}

/** Inside a list or a map, `*` is an ordinary character. */
function patternsOf(elements: readonly FieldElement[], hasGlobs: boolean): Patterns {
  const isGlob = (element: FieldElement): element is string =>
    hasGlobs && typeof element === "string" && (element.startsWith(ANY) || element.endsWith(ANY));
  const literals = new Set(elements.filter((element) => !isGlob(element)));
  return { literals, globs: elements.filter(isGlob), size: elements.length };
}

function matches({ literals, globs }: Patterns, element: FieldElement): boolean {
  return literals.has(element) || (typeof element === "string" && globs.some((glob) => matchesGlob(glob, element)));
}

/** True if each of the patterns matches an element. */
function isWithin({ literals, globs }: Patterns, elements: ReadonlySet<FieldElement>): boolean {
  const found = (glob: string): boolean =>
    some(elements, (element) => typeof element === "string" && matchesGlob(glob, element));
  return every(literals, (literal) => elements.has(literal)) && globs.every(found);
}

/** A given value in the form of a policy's values. Undefined stands for `null`, which equals none of them. */
type Decoded = string | number | boolean | undefined | readonly Decoded[] | ReadonlyMap<string, Decoded>;

function decoded(given: Given): Decoded {
  if (!(given instanceof JsonNode)) return given;
  switch (given.kind) {
    case "null":
      return undefined;
    case "string":
      return given.asString();
    case "boolean":
      return given.asBoolean();
    case "number":
      return Number(given.asNumberText());
    case "array":
      return given.elements().map(decoded);
    case "object":
      return new Map(given.members().map(({ key, value }) => [key, decoded(value)]));
  }
}

function isAmong(value: Decoded, values: Values): boolean {
  return values.some((wanted) =>
    typeof wanted === "string" && typeof value === "string" ? matchesGlob(wanted, value) : equals(wanted, value),
  );
}

function searches(wanted: ParameterValue): boolean {
  return typeof wanted === "string" && wanted.length > 2 && wanted.startsWith(ANY) && wanted.endsWith(ANY);
}

/** A `*` at either end matches anything; elsewhere it is an ordinary character. */
function matchesGlob(glob: string, text: string): boolean {
  if (glob === ANY) return true;
  const open = glob.startsWith(ANY);
  const ends = glob.endsWith(ANY);
  const middle = glob.slice(open ? 1 : 0, ends ? -1 : undefined);
  if (open) return ends ? text.includes(middle) : text.endsWith(middle);
  return ends ? text.startsWith(middle) : text === glob;
}

/** Deep equality. A number equals all its other notations, but never a string. */
function equals(wanted: ParameterValue | undefined, given: Decoded): boolean {
  if (Array.isArray(wanted) && Array.isArray(given)) {
    return wanted.length === given.length && wanted.every((element, i) => equals(element, given[i]));
  }
  if (wanted instanceof Map && given instanceof Map) {
    return wanted.size === given.size && [...wanted].every(([key, member]) => equals(member, given.get(key)));
  }
  return wanted !== undefined && wanted === given;
}

/** Stops at the first hit, and copies nothing: a rule with many lists asks once for each. */
function some<T>(items: Iterable<T>, test: (item: T) => boolean): boolean {
  for (const item of items) if (test(item)) return true;
  return false;
}

function every<T>(items: Iterable<T>, test: (item: T) => boolean): boolean {
  return !some(items, (item) => !test(item));
}
