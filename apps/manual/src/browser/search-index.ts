/** Finds the sections that contain all words of a query. */
import MiniSearch, { type SearchOptions } from "minisearch";
import type { Entry } from "./entry.ts";

export interface Hit {
  readonly entry: Entry;
  /** The words of the section that matched, in lower case. */
  readonly terms: readonly string[];
}

/** A question such as "how do I unseal" must find sections that lack these. */
const COMMON_WORDS = new Set("a an and are can do does for how i in is it my of the to what with".split(" "));
const HITS_PER_PAGE = 3;

/** A name such as `cas_required` is one word. */
export const WORD: RegExp = /[\p{L}\p{N}_]+/gu;

export class SearchIndex {
  readonly #entries = new Map<string, Entry>();
  readonly #internals = new Set<string>();
  readonly #index = new MiniSearch<Entry>({
    fields: ["name", "title", "text"],
    // A section is named by its heading, and the top of a page by the title.
    extractField: (entry, field) => (field === "name" ? entry.heading || entry.title : entry[field as keyof Entry]),
    tokenize: (text) => [...(text.match(WORD) ?? []), ...hyphenatedNames(text)],
    processTerm: termsOf,
  });

  async add(entries: readonly Entry[], areInternals: boolean): Promise<void> {
    for (const entry of entries) {
      this.#entries.set(entry.id, entry);
      if (areInternals) this.#internals.add(entry.id);
    }
    await this.#index.addAllAsync(entries, { chunkSize: 200 });
  }

  /** Returns the best hits first. Spelling mistakes are forgiven only if the exact words are found nowhere. */
  find(query: string, withInternals: boolean): readonly Hit[] {
    const words = (query.match(WORD) ?? []).filter((word) => !COMMON_WORDS.has(word.toLowerCase()));
    const options: SearchOptions = {
      combineWith: "AND",
      prefix: (_, at, terms) => at === terms.length - 1,
      processTerm: stem,
      boost: { name: 4, title: 2 },
      boostDocument: (id: string) => (/^(?:start|guides)\//.test(id) ? 2 : 1) * (id.includes("#") ? 1 : 1.5),
      filter: ({ id }) => withInternals || !this.#internals.has(id),
    };
    const text = words.join(" ") || query;
    // The words of a flag such as -on-change are in many sections that do not mention it.
    const names = hyphenatedNames(query);
    const named = names.length === 0 ? [] : this.#index.search([text, ...names].join(" "), options);
    const exact = named.length > 0 ? named : this.#index.search(text, options);
    const results = exact.length > 0 ? exact : this.#index.search(text, { ...options, fuzzy: 0.2 });
    const counts = new Map<string, number>();
    return results.flatMap(({ id, terms }) => {
      const [page = ""] = String(id).split("#");
      const count = (counts.get(page) ?? 0) + 1;
      counts.set(page, count);
      const entry = this.#entries.get(id);
      return entry === undefined || count > HITS_PER_PAGE ? [] : [{ entry, terms }];
    });
  }
}

function hyphenatedNames(text: string): string[] {
  const parts = (text.match(/[\p{L}\p{N}_-]+/gu) ?? []).map((name) => name.split("-").filter(Boolean));
  return parts.filter(({ length }) => length > 1).map((each) => each.join("-"));
}

/** Returns the terms that find a word: the whole of it, and each part of `cas_required` or `refreshInterval`. */
export function termsOf(word: string): string[] {
  return [...new Set([word, ...word.split("_"), ...word.split(/_|(?<=\p{Ll})(?=\p{Lu})/u)].map(stem))].filter(Boolean);
}

/** Makes one term of "policy" and "policies", or of "lease" and "Leases". */
function stem(word: string): string {
  const lower = word.toLowerCase();
  return lower.length < 4 ? lower : lower.replace(/ies$/, "y").replace(/(?<!s)s$/, "");
}
