/** Ranks the pages for a query, and picks a section whose heading answers it. A page need not have all words of a question. */
import MiniSearch, { type SearchOptions, type SearchResult } from "minisearch";
import type { Entry } from "./entry.ts";
import { namesIn, stem, termsOf, topicOf, wordsOf } from "./terms.ts";

export interface Hit {
  readonly entry: Entry;
  /** The terms of the section that matched. */
  readonly terms: readonly string[];
}

/** A guide as a whole, because the words of a question are often spread over its sections. */
type Guide = Readonly<Record<"id" | "title" | "keywords" | "task" | "headings" | "text", string>>;

const GUIDE = /^(?:start|guides)\//;
const TASK_CHARACTERS = 400;
const GUIDE_BOOST = { title: 1.2, keywords: 6, task: 0.8, headings: 0.8 };
/** A name in a question, such as Python or AWS, says more about the guide than the other words do. */
const NAME_BOOST = 2;
const SECTION_BOOST = { name: 3 };
/** The best guide scores 1. A page of the reference passes it only with a section that the query names. */
const SCORE = { bestSection: 0.2, namedSection: 0.9 };
const BM25 = { k: 1.2, b: 0.5, d: 0.4 };
const TYPOS_PER_LETTER = 0.2;

const pageOf = (id: string): string => id.split("#")[0] ?? id;
const nameOf = ({ heading, title }: Entry): string => heading || title;
const phraseOf = (text: string): string => wordsOf(text).map(stem).join(" ");

export class SearchIndex {
  readonly #entries = new Map<string, Entry>();
  readonly #internals = new Set<string>();
  readonly #terms = new Set<string>();
  readonly #indexing = {
    tokenize: wordsOf,
    processTerm: (word: string): string[] => {
      const terms = termsOf(word);
      for (const term of terms) this.#terms.add(term);
      return terms;
    },
  };
  readonly #guides = new MiniSearch<Guide>({ ...this.#indexing, fields: [...Object.keys(GUIDE_BOOST), "text"] });
  readonly #sections = new MiniSearch<Entry>({
    ...this.#indexing,
    fields: ["name", "title", "text"],
    extractField: (entry, field) => (field === "name" ? nameOf(entry) : entry[field as keyof Entry]),
  });

  async add(entries: readonly Entry[], areInternals: boolean): Promise<void> {
    for (const entry of entries) {
      this.#entries.set(entry.id, entry);
      if (areInternals) this.#internals.add(entry.id);
    }
    await this.#guides.addAllAsync(guidesOf(entries));
    await this.#sections.addAllAsync(entries, { chunkSize: 200 });
  }

  /** Returns one hit for each page, the best first. A word that no page has counts as mistyped or unfinished. */
  find(query: string, withInternals: boolean): readonly Hit[] {
    const [topic, phrase] = [topicOf(query).join(" "), phraseOf(query)];
    const options: SearchOptions = {
      tokenize: (text) => text.split(" "),
      processTerm: stem,
      prefix: (term, at, terms) => at === terms.length - 1 && !this.#terms.has(term),
      fuzzy: (term) => !this.#terms.has(term) && TYPOS_PER_LETTER,
      filter: ({ id }) => withInternals || !this.#internals.has(id),
      bm25: BM25,
    };
    const names = namesIn(query);
    const boostTerm = (term: string): number => (names.has(term) ? NAME_BOOST : 1);
    const guides = relativeToBest(this.#guides.search(topic, { ...options, boost: GUIDE_BOOST, boostTerm }));
    const sections = relativeToBest(this.#sections.search(topic, { ...options, boost: SECTION_BOOST }));
    const guideScores = new Map(guides.map(({ id, score }) => [id, score]));
    const best = new Map<string, Hit & { readonly score: number }>();
    // A guide that only its keywords match is shown by its top.
    for (const { id, terms, score: share } of [...guides.map((guide) => ({ ...guide, score: 0 })), ...sections]) {
      const [entry, page] = [this.#entries.get(id), pageOf(id)];
      if (entry === undefined) continue;
      const isNamed = phraseOf(nameOf(entry)) === phrase;
      const score = (guideScores.get(page) ?? 0) + SCORE.bestSection * share + (isNamed ? SCORE.namedSection : 0);
      if (score > (best.get(page)?.score ?? 0)) best.set(page, { entry, terms, score });
    }
    const asked = new Set(topicOf(query).flatMap(termsOf));
    const hits = [...best].sort(([, one], [, other]) => other.score - one.score);
    const byPage = Map.groupBy(sections, ({ id }) => pageOf(id));
    return hits.map(([page, hit]) => {
      // A page of the reference is a list, in which the section with a name is the answer.
      if (!GUIDE.test(page)) return hit;
      const candidates = [
        hit,
        ...(byPage.get(page) ?? []).map(({ id, terms }) => ({ entry: this.#entries.get(id) ?? hit.entry, terms })),
      ];
      return (
        candidates.find(({ entry }) => answers(entry, asked)) ?? { ...hit, entry: this.#entries.get(page) ?? hit.entry }
      );
    });
  }
}

/** True if the question has all telling words of the heading, or the heading all those of the question. */
function answers({ heading }: Entry, asked: ReadonlySet<string>): boolean {
  const own = new Set(topicOf(heading).flatMap(termsOf));
  return own.size > 0 && ([...own].every((term) => asked.has(term)) || [...asked].every((term) => own.has(term)));
}

function relativeToBest(results: readonly SearchResult[]): { id: string; terms: string[]; score: number }[] {
  return results.map(({ id, terms, score }) => ({ id, terms, score: score / (results[0]?.score ?? 1) }));
}

/** A page of the reference counts as a guide if it has keywords. */
function guidesOf(entries: readonly Entry[]): Guide[] {
  const pages = [...Map.groupBy(entries, ({ id }) => pageOf(id))];
  const guides = pages.filter(([id, [top]]) => GUIDE.test(id) || top?.keywords !== undefined);
  return guides.map(([id, all]) => ({
    id,
    title: all[0]?.title ?? "",
    keywords: all[0]?.keywords ?? "",
    task: all[0]?.text.slice(0, TASK_CHARACTERS) ?? "",
    headings: all.map(({ heading }) => heading).join(" "),
    text: all.map(({ text }) => text).join(" "),
  }));
}
