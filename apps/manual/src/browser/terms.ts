/** Turns a page or a query into the terms that the search compares. */
import { stemmer } from "stemmer";

/** A name such as `cas_required` is one word. */
export const WORD: RegExp = /[\p{L}\p{N}_]+/gu;

/** These words make a question, and say nothing about its topic. */
const COMMON_WORDS = new Set(
  `a able about actually again already also am an and any anybody anyone anything anywhere are aren as at be because
  been being both but by can come could couldn d did didn do does doesn doing don each else even ever for from get
  gets getting give goes going good got had has hasn have haven having he help her here him his how i if in instead
  into is isn it its itself just let like ll m make may me might mine must my myself need needed needs now of ok on or
  our ours please possible properly re really s say says she should shouldn so some somehow something somewhere
  strongroom stuff such suddenly sure tell than that the their them then there these they thing things this those to
  too us use used uses using ve very via want wants was wasn way we were what when where whether which while why will
  with won would yet you your`.split(/\s+/),
);

/** The words of each group count as the first. The `t` is what remains of "can't" and "won't". */
const SYNONYMS = new Map(
  `admin administrator, application app program, authenticate auth authn, automatic automatically automate, aws amazon,
  break broke broken, certificate cert, configure config, credential creds, database db, delete erase,
  deploy deployment, die died dead, environment env, expire expiry, fail failure, forget forgot forgotten, keep kept,
  kubernetes k8s kube, leave left, lose lost loss, not cannot t unable, overwrite overwritten, person people,
  postgresql postgres, production prod, recover recovery, repository repo, restart reboot, revoke revocation,
  send sent, someone somebody, steal stole stolen, tls ssl, variable var, write wrote written`
    .split(",")
    .map((group) => group.trim().split(" "))
    .flatMap(([first = "", ...others]) => others.map((other) => [stemmer(other), stemmer(first)])),
);

/** "Log in" is not about logs, and "sign in" not about signatures. */
const LOG_IN = /\b(?:log|sign)(?:s|g?ed|g?ing)?[ -]in(?:to)?\b/gi;
/** "Back up" and "backup" are one term. */
const TWO_WORD_VERB = /\b(?:(back|set)(?:s|ed|t?ing)? (up)|(roll)(?:s|ed|ing)? (back)|(fail)(?:s|ed|ing)? (over))\b/gi;
/** The page Concepts answers a question such as "What is a lease?". */
const ASKS_FOR_DEFINITION = /^what(?:['’]s| is| are) (?:an? )?(?!the )[\w-]+(?: [\w-]+)?[ ?.]*$/i;

const stems = new Map<string, string>();

/** Makes one term of "rotate", "Rotating" and "rotation", and of synonyms. */
export function stem(word: string): string {
  const known = stems.get(word) ?? (/[-_]/.test(word) ? word.toLowerCase() : stemmer(word));
  stems.set(word, known);
  return SYNONYMS.get(known) ?? known;
}

/** Returns the terms that find a word: the whole of it, and each part of `cas_required` or `refreshInterval`. */
export function termsOf(word: string): string[] {
  return [...new Set([word, ...word.split("_"), ...word.split(/_|(?<=\p{Ll})(?=\p{Lu})/u)].map(stem))].filter(Boolean);
}

/** Returns the words of a text, and names such as `on-change` also as a whole. */
export function wordsOf(text: string): string[] {
  const joined = text.replaceAll(LOG_IN, "login").replaceAll(TWO_WORD_VERB, "$1$2$3$4$5$6");
  const parts = (joined.match(/[\p{L}\p{N}_-]+/gu) ?? []).map((name) => name.split("-").filter(Boolean));
  const hyphenated = parts.filter(({ length }) => length > 1).map((each) => each.join("-"));
  return [...(joined.match(WORD) ?? []), ...hyphenated];
}

/** Returns the words that say what a query is about, or all words if it has only common ones. */
export function topicOf(query: string): string[] {
  const words = wordsOf(query);
  const telling = words.filter((word) => !COMMON_WORDS.has(word.toLowerCase()));
  if (ASKS_FOR_DEFINITION.test(query)) telling.unshift("concepts");
  return [...new Set(telling.length > 0 ? telling : words)];
}

/** Returns the terms of the words that have a capital letter within a sentence, such as "Go" in "a client for Go". */
export function namesIn(query: string): ReadonlySet<string> {
  return new Set(query.match(/(?<=[\p{L},] )\p{Lu}\p{L}+/gu)?.map(stem));
}
