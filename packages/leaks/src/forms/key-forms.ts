/** Private keys: in PEM whatever stands between their lines, and in the formats of PuTTY, JWK, .NET, DER and key stores. */
import { isRandom } from "../text/randomness.ts";
import { type Form, isFilledIn, type Match, matchAt, matching, RANK } from "./form.ts";

const rule = "private-key";
const BEGIN = /BEGIN[ +](?:[A-Z\d]{2,10}[ +]){0,2}PRIVATE[ +]KEY(?:[ +]BLOCK)? ?----/y;
const BODY_REACH = 4096;
/** Headers, comment marks and the prefixes of a log may stand before each line. */
const GAP_MAX = 600;
/** This much of a key tells it from others, and from the first line that a manual shows. */
const BODY_MIN = 100;
/** A key of Ed25519 or X25519 has one line. */
const ONE_LINE_KEY = /MC4CAQAwBQYDK2V[A-Za-z\d+/]{49}/;
/** The first bytes of PKCS #8, PKCS #1, SEC 1 and OpenSSH's keys, in base64. */
const BARE_KEY =
  /(?<![\w+/])(?:MII[A-Za-z\d+/]{2}[AQgw]IBA(?:DANBgkqhkiG9w0BAQEF|AKC|AKB)|MIGHAgEAMBMGByqGSM49|MHcCAQEE|MC4CAQAwBQYDK2V|b3BlbnNzaC1rZXktdjE)[A-Za-z\d+/]{36,128}/g;
const JWK_MEMBER = /\b[dk]["']?: {0,2}["']([\w-]{22,1400})["']/g;
const JWK_REACH = 3000;
/** The start of PKCS #8, PKCS #1 and SEC 1 in hex: a sequence, its version, and the algorithm or the first number. */
const DER_KEY = /^30(?:82....|81..|..)0201(?:0030..06..2[ab]|00028[12]|0104[234])/;
/** The first bytes of PKCS #12 and of Java's key store, each with the identifier that marks a private key in it. */
const KEY_STORES = [
  [/^30(?:82....|80)02010330/, "2a864886f70d010c0a0102"],
  [/^feedfeed/, "2b060104012a02110101"],
] as const;

export const KEY_FORMS: readonly Form[] = [
  {
    rule,
    rank: RANK.vendor,
    keywords: ["IBADANBg", "IBAAK", "MIGHAgEA", "MHcCAQEE", "MC4CAQAw", "b3BlbnNzaC1"],
    isNeverDecoded: true,
    *find(text) {
      for (const { 0: value, index } of text.matchAll(BARE_KEY)) {
        const isWhole = value.length >= BODY_MIN || ONE_LINE_KEY.test(value) || bodyAt(text, index) !== undefined;
        if (isWhole && !text.slice(Math.max(0, index - GAP_MAX), index).includes("BEGIN")) yield [index, value];
      }
    },
  },
  { rule, keywords: ["BEGIN ", "BEGIN+"], find: pemKeys },
  matching(rule, ["AGE-SECRET-KEY-"], /AGE-SECRET-KEY-(?:PQ-)?1[A-Z\d]{58}/g),
  matching(rule, ["Private-Lines: "], /Private-Lines: \d{1,3}[^A-Za-z]{0,40}[\s\\nr]{0,8}[A-Za-z\d+/]{40,64}/g),
  matching(rule, ["</D>"], /<D>[A-Za-z\d+/]{128,1400}/g),
  { rule, rank: RANK.vendor, keywords: ["kty"], reachesFar: true, find: jsonWebKeys },
  {
    rule,
    keywords: [],
    *find(text) {
      if (!text.startsWith("0") && !text.startsWith("\xfe")) return;
      const head = Buffer.from(text.slice(0, 16), "latin1").toString("hex");
      const hasKey = KEY_STORES.some(
        ([start, mark]) => start.test(head) && text.includes(Buffer.from(mark, "hex").toString("latin1")),
      );
      if (hasKey || DER_KEY.test(head)) yield [0, text.slice(0, BODY_REACH)];
    },
  },
];

function* pemKeys(text: string, offsets: readonly number[]): Generator<Match> {
  for (const offset of offsets) {
    const [header] = matchAt(BEGIN, text, offset) ?? [];
    const body = header === undefined ? undefined : bodyAt(text, offset + header.length);
    if (body !== undefined) yield [offset, body];
  }
}

/** Returns the first characters of the base64 that follows `start`, without the text between its lines. */
function bodyAt(text: string, start: number): string | undefined {
  const [block = ""] = text.slice(start, start + BODY_REACH).split(/END[ +]|BEGIN[ +]|\0/, 1);
  let [body, end] = ["", 0];
  for (const { 0: line, index } of block.matchAll(/[A-Za-z\d+/]{32,}/g)) {
    if (index - end > GAP_MAX || body.length >= BODY_MIN) break;
    // A hash or an ID in the prefix of a log's line is no part of the key.
    if (!isRandom(line) || /^[\da-f]+$/.test(line)) continue;
    body += line;
    end = index + line.length;
  }
  const found = body.length >= BODY_MIN ? body.slice(0, BODY_MIN) : ONE_LINE_KEY.exec(body)?.[0];
  return found?.includes("EXAMPLE") ? undefined : found;
}

/** Only a private or symmetric key has the member `d` or `k` (RFC 7518 §6). */
function* jsonWebKeys(text: string): Generator<Match> {
  for (const { 1: value = "", index } of text.matchAll(JWK_MEMBER)) {
    const around = text.slice(Math.max(0, index - JWK_REACH), index + JWK_REACH);
    if (/\bkty["']?:/.test(around) && isRandom(value) && isFilledIn(value)) yield [index, value];
  }
}
