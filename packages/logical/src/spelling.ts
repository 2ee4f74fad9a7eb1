/** Reads the pattern of a rule in the spelling of a route. This file imports nothing, so it also runs in a browser. */

/** Returns the canonical spelling of a name. It accepts any text, and keeps the wildcards `+` and `*` of a rule. */
export type Normalizer = (name: string) => string;

/** Describes how a request's route spells names, so that rules about paths can be read in the same way. */
export interface Spelling {
  /** The text before the route's own pattern, such as the path of its mount. Empty, or ends with a slash. */
  readonly prefix: string;
  readonly respell: Normalizer;
}

/** The same spelling for paths that begin further up, such as in a parent namespace. */
export function spellingBelow(prefix: string, spelling: Spelling): Spelling {
  return prefix === "" ? spelling : { prefix: prefix + spelling.prefix, respell: spelling.respell };
}

/** Normalizes the names in the pattern of a rule. A pattern for other paths is returned unchanged. */
export function respelled({ prefix, respell }: Spelling, pattern: string): string {
  let at = 0;
  for (const segment of prefix.split("/").slice(0, -1)) {
    const written = [`${segment}/`, "+/"].find((text) => pattern.startsWith(text, at));
    if (written === undefined) return pattern;
    at += written.length;
  }
  return pattern.slice(0, at) + respell(pattern.slice(at));
}

/** Keeps one value for each spelling, such as a set of rules after it was respelled. */
export class BySpelling<T> {
  readonly #values = new WeakMap<Normalizer, Map<string, T>>();
  readonly #create: (spelling: Spelling) => T;

  constructor(create: (spelling: Spelling) => T) {
    this.#create = create;
  }

  get(spelling: Spelling): T {
    const { prefix, respell } = spelling;
    const byPrefix = this.#values.getOrInsertComputed(respell, () => new Map());
    return byPrefix.getOrInsertComputed(prefix, () => this.#create(spelling));
  }
}
