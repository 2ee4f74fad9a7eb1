/** Reads the `vault.hashicorp.com/` annotations of a pod, and remembers which of them were read. */
import { parseDurationMs } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import type { TextMap } from "../cluster/objects.ts";

export const ANNOTATION_PREFIX = "vault.hashicorp.com/";

/** The spellings of Go's `strconv.ParseBool`. */
const TRUE = new Set(["1", "t", "T", "true", "True", "TRUE"]);
const FALSE = new Set(["0", "f", "F", "false", "False", "FALSE"]);

/** Keys are given without the prefix. The methods throw `SetupError`, which names the annotation and not its value. */
export class Annotations {
  readonly #values = new Map<string, string>();
  readonly #read = new Set<string>();

  constructor(annotations: TextMap = {}) {
    for (const [name, value] of Object.entries(annotations)) {
      if (name.startsWith(ANNOTATION_PREFIX)) this.#values.set(name.slice(ANNOTATION_PREFIX.length), value);
    }
  }

  /** Returns the value as it is, also an empty one. */
  raw(key: string): string | undefined {
    this.#read.add(key);
    return this.#values.get(key);
  }

  /** An empty value, as a chart leaves it, counts as not set. */
  text(key: string): string | undefined {
    return this.raw(key) || undefined;
  }

  boolean(key: string): boolean | undefined {
    const isBoolean = (text: string): boolean => TRUE.has(text) || FALSE.has(text);
    const text = this.checked(key, isBoolean, "true or false");
    return text === undefined ? undefined : TRUE.has(text);
  }

  integer(key: string, { min, max }: { readonly min: number; readonly max: number }): number | undefined {
    const fits = (text: string): boolean => /^\d{1,10}$/.test(text) && Number(text) >= min && Number(text) <= max;
    const text = this.checked(key, fits, `a number from ${min} to ${max}`);
    return text === undefined ? undefined : Number(text);
  }

  choice(key: string, choices: readonly string[]): string | undefined {
    return this.checked(
      key,
      (text) => choices.includes(text.toLowerCase()),
      `one of ${choices.join(", ")}`,
    )?.toLowerCase();
  }

  duration(key: string): string | undefined {
    return this.checked(key, (text) => Number(parseDurationMs(text)) >= 0, "a duration such as 30s");
  }

  /** `expected` describes a valid value. */
  checked(key: string, isValid: (text: string) => boolean, expected: string): string | undefined {
    const text = this.text(key);
    return text === undefined || isValid(text) ? text : refuse(key, `must be ${expected}`);
  }

  /** Returns what follows `start` in each key that begins with it. */
  suffixes(start: string): string[] {
    return [...this.#values.keys()].filter((key) => key.startsWith(start)).map((key) => key.slice(start.length));
  }

  /** Returns the full names of the annotations that were not read. */
  unread(): string[] {
    return [...this.#values.keys()].filter((key) => !this.#read.has(key)).map((key) => ANNOTATION_PREFIX + key);
  }
}

/** Throws `SetupError`. `problem` continues a sentence that begins with the annotation's name. */
export function refuse(key: string, problem: string): never {
  throw new SetupError(`${ANNOTATION_PREFIX}${key} ${problem}`);
}
