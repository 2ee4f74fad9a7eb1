/** Chooses the best matches of typed words among many names. */

export interface Findable {
  /** The text in which the words are looked for, in lower case. It ends with the name. */
  readonly haystack: string;
  /** A deleted item comes after all others. */
  readonly isDeleted?: boolean;
}

/** Returns the `most` best items that contain each word, and the number of all that do. */
export function bestMatches<T extends Findable>(
  items: readonly T[],
  typed: string,
  most: number,
): { best: T[]; count: number } {
  const words = typed.toLowerCase().split(" ").filter(Boolean);
  const last = words.at(-1) ?? "";
  const ranks: [T[], T[], T[], T[], T[]] = [[], [], [], [], []];
  let count = 0;
  for (const item of items) {
    if (!words.every((word) => item.haystack.includes(word))) continue;
    count++;
    const rank = ranks[item.isDeleted ? 4 : rankOf(item.haystack, last)];
    if (rank.length < most) rank.push(item);
  }
  return { best: ranks.flat().slice(0, most), count };
}

/** The name is the last segment. An equal name comes first, then one that begins with the word, then one that has it. */
function rankOf(haystack: string, word: string): 0 | 1 | 2 | 3 {
  const path = haystack.endsWith("/") ? haystack.slice(0, -1) : haystack;
  const name = path.slice(path.lastIndexOf("/") + 1);
  if (name === word || path === word) return 0;
  return name.startsWith(word) ? 1 : name.includes(word) ? 2 : 3;
}
