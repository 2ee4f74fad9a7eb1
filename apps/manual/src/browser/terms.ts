/** Turns a page or a query into the terms that the search compares. */
import { stemmer } from "stemmer";

/** A name such as `cas_required` is one word. */
export const WORD: RegExp = /[\p{L}\p{N}_]+/gu;

/** These words make a question, and say nothing about its topic. */
const COMMON_WORDS = new Set(
  `a about am an and any are as at be been being but by can could d did didn do does doesn doing don for from get gets getting
  got had has have having he her here him his how i if in into is isn it its just ll m me my need needs of on or our ours please re s
  she should so some strongroom t than that the their them then there these they this those to us ve want was way we were what
  when where which why will with won would you your`.split(/\s+/),
);

const stems = new Map<string, string>();

/** Makes one term of "rotate", "Rotating" and "rotation". */
export function stem(word: string): string {
  const known = stems.get(word) ?? (/[-_]/.test(word) ? word.toLowerCase() : stemmer(word));
  stems.set(word, known);
  return known;
}

/** Returns the terms that find a word: the whole of it, and each part of `cas_required` or `refreshInterval`. */
export function termsOf(word: string): string[] {
  return [...new Set([word, ...word.split("_"), ...word.split(/_|(?<=\p{Ll})(?=\p{Lu})/u)].map(stem))].filter(Boolean);
}

/** Returns the words of a text, and names such as `on-change` also as a whole. */
export function wordsOf(text: string): string[] {
  const parts = (text.match(/[\p{L}\p{N}_-]+/gu) ?? []).map((name) => name.split("-").filter(Boolean));
  const hyphenated = parts.filter(({ length }) => length > 1).map((each) => each.join("-"));
  return [...(text.match(WORD) ?? []), ...hyphenated];
}

/** Returns the words that say what a query is about, or all words if it has only common ones. */
export function topicOf(query: string): string[] {
  const words = wordsOf(query);
  const telling = words.filter((word) => !COMMON_WORDS.has(word.toLowerCase()));
  return [...new Set(telling.length > 0 ? telling : words)];
}
