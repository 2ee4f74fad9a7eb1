/** The forms of Strongroom's own credentials, and some of cloud providers that the library of rules lacks. */

export interface Form {
  readonly rule: string;
  /** Each match contains one of these, of at least three characters. */
  readonly keywords: readonly string[];
  /** Yields the offset and the value of each match. */
  find(text: string): Iterable<readonly [offset: number, value: string]>;
}

/** A share has 33 bytes, or 32 if it is the only one, and nothing marks it. So only its label tells it from a hash. */
const SHARE = /(?<![\w+/])(?:[A-Za-z\d+/]{43}[A-Za-z\d+/=]|[\da-f]{64}(?:[\da-f]{2})?)(?![\w+/=])/g;
const SHARE_LABEL = /(?:unseal|recovery)[ _-]?(?:key|share)|keys_base64|operator unseal|(?:^|\n)Key \d{1,3}[ :]/gi;
const LABEL_REACH = 120;
const LIST_REACH = 20_000;

export const OWN_FORMS: readonly Form[] = [
  matching("token", ["hvs.", "hvb.", "hvr."], /\bhv[sbr]\.[\w-]{24,4096}/g),
  matching("join-token", ["srjoin."], /\bsrjoin\.[\w-]{100,4096}/g),
  {
    rule: "key-share",
    keywords: ["nseal", "NSEAL", "ecovery", "ECOVERY", "keys_base64", "Key "],
    *find(text) {
      let end = 0;
      for (const { index } of text.matchAll(SHARE_LABEL)) {
        const start = Math.max(index, end);
        end = Math.max(end, labelledEnd(text, index));
        for (const share of text.slice(start, end).matchAll(SHARE)) {
          if (looksRandom(share[0])) yield [start + share.index, share[0]];
        }
      }
    },
  },
  matching("gcp", ["AIza"], /\bAIza[\w-]{35}(?![\w-])/g),
  matching("gcp", ["GOCSPX-"], /\bGOCSPX-[\w-]{28}(?![\w-])/g),
  matching("azure", ["AccountKey="], /AccountKey=[A-Za-z\d+/]{86}==/g),
  matching("azure", ["7Q~", "8Q~"], /(?<![\w~.-])[\w~.]{3}[78]Q~[\w~.-]{31,34}(?![\w~.-])/g),
  matching("private-key", ["AGE-SECRET-KEY-1"], /AGE-SECRET-KEY-1[A-Z\d]{58}/g),
  // The library passes over short keys such as Ed25519, and over those of PGP.
  matching(
    "private-key",
    ["PRIVATE KEY"],
    /-----BEGIN [A-Z ]{0,12}PRIVATE KEY(?: BLOCK)?-----[\s\\nr]{1,100}[A-Za-z\d+/]{60,76}(?:[\s\\nr]{1,100}[A-Za-z\d+/]{60,76})?/g,
  ),
];

function matching(rule: string, keywords: readonly string[], pattern: RegExp): Form {
  return {
    rule,
    keywords,
    *find(text) {
      for (const { 0: value, index } of text.matchAll(pattern)) if (looksRandom(value)) yield [index, value];
    },
  };
}

/** Returns the end of the text that a label at `start` describes: its line, or the list that begins there. */
function labelledEnd(text: string, start: number): number {
  const near = text.slice(start + 1, start + LABEL_REACH + 66);
  const lineEnd = near.indexOf("\n");
  const line = lineEnd < 0 ? near : near.slice(0, lineEnd);
  if (!line.includes("[")) return start + 1 + line.length;
  const listEnd = text.slice(start, start + LIST_REACH).indexOf("]");
  return listEnd < 0 ? start + 1 + line.length : start + listEnd;
}

/** False for a placeholder such as `hvs.xxxx`. */
function looksRandom(value: string): boolean {
  return new Set(value.slice(-32)).size >= 10;
}
