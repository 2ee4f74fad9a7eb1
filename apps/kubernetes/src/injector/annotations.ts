/** Reads the annotations of a pod that have one prefix, and remembers which of them were read. */
import { parseDurationMs } from "@strongroom/runtime";
import { SetupError } from "../cluster/errors.ts";
import type { TextMap } from "../cluster/objects.ts";

export const ANNOTATION_PREFIX = "vault.hashicorp.com/";

/** The spellings of Go's `strconv.ParseBool`. */
const TRUE = new Set(["1", "t", "T", "true", "True", "TRUE"]);
const FALSE = new Set(["0", "f", "F", "false", "False", "FALSE"]);

/** Keys are given without the prefix. The methods throw `SetupError`, which names the annotation and not its value. */
export class Annotations {
  /** Notes on annotations that are not followed as they are written, although the pod can run. */
  readonly warnings: string[] = [];
  readonly #prefix: string;
  readonly #values = new Map<string, string>();
  readonly #read = new Set<string>();

  constructor(annotations: TextMap = {}, prefix: string = ANNOTATION_PREFIX) {
    this.#prefix = prefix;
    for (const [name, value] of Object.entries(annotations)) {
      if (name.startsWith(prefix)) this.#values.set(name.slice(prefix.length), value);
    }
  }

  /** Returns the value as it is, also an empty one. */
  raw(key: string): string | undefined {
    this.#read.add(key);
    return this.#values.get(key);
  }

  /** An empty or blank value, as a chart leaves it, counts as not set. */
  text(key: string): string | undefined {
    const value = this.raw(key);
    return value?.trim() ? value : undefined;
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
    return text === undefined || isValid(text) ? text : refuse(key, `must be ${expected}`, this.#prefix);
  }

  /** Returns what follows `start` in each key that begins with it and is set. */
  suffixes(start: string): string[] {
    return [...this.#values].flatMap(([key, value]) =>
      key.startsWith(start) && value.trim() ? key.slice(start.length) : [],
    );
  }

  /** `note` continues a sentence that begins with the annotation's name. */
  warn(key: string, note: string): void {
    this.warnings.push(`${this.#prefix}${key} ${note}`);
  }

  /** Returns the keys that were not read although they ask for something: their values are neither empty nor false. */
  unread(): string[] {
    const asks = (value: string): boolean => value.trim() !== "" && !FALSE.has(value);
    return [...this.#values].flatMap(([key, value]) => (!this.#read.has(key) && asks(value) ? key : []));
  }
}

/** Throws `SetupError`. `problem` continues a sentence that begins with the annotation's name. */
export function refuse(key: string, problem: string, prefix: string = ANNOTATION_PREFIX): never {
  throw new SetupError(`${prefix}${key} ${problem}`);
}

export function isUrl(text: string): boolean {
  return /^https?:$/.test(URL.parse(text)?.protocol ?? "");
}
