/** The forms of Strongroom's and Vault's own credentials. */
import { isRandom } from "../text/randomness.ts";
import { type Form, isFilledIn, matching } from "./form.ts";

/** A share has 33 bytes, or 32 if it is the only one, and nothing marks it. So only its label tells it from a hash. */
const SHARE = /(?<![\w+/])(?:[A-Za-z\d+/]{43}[A-Za-z\d+/=]|[\da-f]{64}(?:[\da-f]{2})?)(?![\w+/=])/g;
const SHARE_LABEL = /(?:unseal|recovery)[ _-]?(?:key|share)|keys_base64|operator unseal|(?:^|\n)Key \d{1,3}[ :]/gi;
/** Vault before 1.10 and OpenBao mark a token with one letter, so that it looks like a member of a variable. */
const OLD_TOKEN = /\b(?:[sr]\.[A-Za-z\d]{24}(?:\.[A-Za-z\d]{5,6})?(?![\w(])|b\.AAAAA[\w-]{60,4096})/g;
const LABEL_REACH = 120;
const LIST_REACH = 20_000;

export const OWN_FORMS: readonly Form[] = [
  matching("token", ["hvs.", "hvb.", "hvr."], /\bhv[sbr]\.[\w-]{24,4096}/g),
  matching("token", [], OLD_TOKEN, (value) => isRandom(value) && isFilledIn(value)),
  matching("join-token", ["srjoin."], /\bsrjoin\.[\w-]{100,4096}/g),
  {
    rule: "key-share",
    keywords: [
      "nseal",
      "NSEAL",
      "ecovery",
      "ECOVERY",
      "keys_base64",
      ...Array.from("0123456789", (digit) => `Key ${digit}`),
    ],
    *find(text) {
      let end = 0;
      for (const { index } of text.matchAll(SHARE_LABEL)) {
        const start = Math.max(index, end);
        end = Math.max(end, labelledEnd(text, index));
        for (const share of text.slice(start, end).matchAll(SHARE)) {
          if (isFilledIn(share[0])) yield [start + share.index, share[0]];
        }
      }
    },
  },
];

/** Returns the end of the text that a label at `start` describes: its line, or the list that begins there. */
function labelledEnd(text: string, start: number): number {
  const near = text.slice(start + 1, start + LABEL_REACH + 66);
  const lineEnd = near.indexOf("\n");
  const line = lineEnd < 0 ? near : near.slice(0, lineEnd);
  if (!line.includes("[")) return start + 1 + line.length;
  const listEnd = text.slice(start, start + LIST_REACH).indexOf("]");
  return listEnd < 0 ? start + 1 + line.length : start + listEnd;
}
