/** The patterns of `-exclude`, which follow `.gitignore` without its negation and character classes. */

export class Exclusions {
  readonly #patterns: readonly (readonly string[])[];

  /** A pattern with a slash before its end counts from the top. Any other matches a name at any depth. */
  constructor(patterns: readonly string[]) {
    this.#patterns = patterns.map((pattern) => {
      const names = namesOf(pattern);
      return [...(names.length > 1 || /^\.?\//.test(pattern) ? [] : ["**"]), ...names, "**"];
    });
  }

  /** True if a pattern matches the path or one of its folders. An archive counts as a folder. */
  has(path: string): boolean {
    return this.#patterns.some((pattern) =>
      matches(pattern, namesOf(path), "**", (part, name) =>
        matches(Array.from(part), Array.from(name), "*", (wanted, found) => wanted === "?" || wanted === found),
      ),
    );
  }
}

function namesOf(path: string): readonly string[] {
  return path.split(/[/!]/).filter((name) => name !== "" && name !== ".");
}

/** Compares two sequences, in which `wildcard` stands for any number of items. Only the last wildcard is ever retried. */
function matches(
  pattern: readonly string[],
  items: readonly string[],
  wildcard: string,
  isEqual: (part: string, item: string) => boolean,
): boolean {
  let [part, item, retryPart, retryItem] = [0, 0, -1, 0];
  while (item < items.length) {
    const wanted = pattern[part];
    if (wanted === wildcard) [retryPart, retryItem] = [++part, item];
    else if (wanted !== undefined && isEqual(wanted, items[item] as string)) [part, item] = [part + 1, item + 1];
    else if (retryPart < 0) return false;
    else [part, item] = [retryPart, ++retryItem];
  }
  return pattern.slice(part).every((each) => each === wildcard);
}
