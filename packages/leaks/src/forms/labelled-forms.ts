/** Values without a form of their own, which are secret by the name before them, as in `DB_PASSWORD=` or a header. */
import { textInBase64 } from "../text/decoded-views.ts";
import { type SecretKind, secretKindOf } from "../text/names.ts";
import { isPlaceholder, isStockPassword } from "../text/placeholders.ts";
import { isPattern, isRandom } from "../text/randomness.ts";
import { type Form, type Match, matchAt, RANK } from "./form.ts";
import { isPassword } from "./login-forms.ts";

const rule = "labelled-secret";
const LENGTH_MIN: Readonly<Record<SecretKind, number>> = { password: 10, token: 16, key: 24 };
const FILE_BYTES_MAX = 512;
const WORDS = ["pass", "pwd", "secret", "token", "key", "auth", "cred", "psk"];
const KEYWORDS = [
  ...WORDS.flatMap((word) => [word, word.toUpperCase(), word.charAt(0).toUpperCase() + word.slice(1)]),
  "_pw",
  "_PW",
  "_PAT",
  "sig=",
];

const NAME_END = /[\w.-]{1,64}/y;
/** Most names are followed by code that rules out every gap, and one test of that saves the others. */
const MAY_FOLLOW = /[^,;()\n]|[(,)]\s{0,40}[bru@L]?["'`|?o]|\n/y;
const NAME_START = /(?<=([\w.-]{0,64}))/y;
/** The first name of a line, after the marks of lists and comments, and the commands that set variables. */
const LINE_START = /(?<=(?:^|\n)[\t #;/*>+-]{0,40}(?:(?:export|ENV|ARG|set|SET) )?)/y;
/** The end of a tag of XML, or the element after a key in a property list. */
const ELEMENT = /["']?>\s{0,40}(?:<!\[CDATA\[)?|<\/\w{1,8}>\s{0,40}<(?:string|value)>/y;
/** What may stand between a name and its value. */
const GAPS = [
  // An assignment, or a member of JSON or YAML, also in Markdown.
  /["'`]?\]?\*{0,2}[ \t]{0,40}(?::=|=>|\?=|:-(?=\w)|[:=|])(?:\*\* )?[ \t]{0,40}(?:[|>]-?\r?\n[ \t]{1,40})?/y,
  // A declaration with a type, a default, an argument, or a string on the next line.
  /["']?[\])]?(?:(?::? [\w&.]{2,20}|\[\d{0,4}\]| \{ get; \w{3,4}; \})(?= ?=))? {0,4}(?:[=:,(]|\|\||\?\?|\?:|or)\s{0,40}[bru@L]?(?=["'`])/y,
  ELEMENT,
  // The value beside a name in XML, Kubernetes or Terraform.
  /["']?[\s,{]{1,40}(?:(?:type|sensitive|description) {1,20}= [^\n]{1,100}\s{1,40}){0,3}"?(?:value|default)"? {0,20}[:=] {0,4}/iy,
  // An option, a directive or a sentence.
  /(?: (?:is|to|was):?)?[ \t]{1,40}/y,
];
const QUOTED = /"([!#-~]{8,2048})"|'([!-&(-~]{8,2048})'|`([!-_a-~]{8,2048})`/y;
const REST_OF_LINE = /[!#-&(-~][!-~]{7,2047}(?=[ \t]{0,40}(?:\r?\n|$| #))/y;
const WORD = /[\w+/.~%!@#^*$-][\w+/.~%!@#^*$=?:-]{7,2047}(?=[\s"'`&;,<)}\]\\]|$)/y;
const TOKEN = /^[\w+/=.~:|%-]+$/;
/** A call, an index, a sum of strings or the end of a statement. */
const CODE =
  /^[!(]{0,3}[\w$.?]{1,80}[([].{0,400}[)\]][;,]?$|^\+.{1,400}\+$|[{(,;]$|^[,;)].{0,400}[:=(]$|=>|\$\{|&&|\|\|/;
const MEMBER = /^[!+-]?[A-Za-z_$][\w$]{0,24}(?:\??\.[A-Za-z_$#][\w$]{0,24}){1,8}$/;
/** Paths, URLs, hashes, encrypted values, times, public keys and the names of algorithms. */
const NO_SECRET = [
  /^[.~]{0,2}\/[a-z_.-]{2,40}\/|^\w{2,12}:\/\/|^arn:|^\/.{1,200}\/[gimsuy]{0,4},?$/,
  /^(?:\$(?:2[aby]|argon2\w{1,2}|[156y]|apr1)\$|ENC[[(]|vault:|hmac-|sha\d{1,3}[:-]|\{cipher\}|Ag[A-Za-z\d+/]{300})/,
  /^\d{4}-\d\d-\d\d[T\d:.Z+-]{0,30}$|aws4_request/,
  /^(?:pk[_.]|pub|age1|phc_|AAAA[BCE]|MII|MF[kw]w|MCow|LS0tLS1CRUdJTi|0x[\da-fA-F]{40}$)/,
  /(?:^|[_.:/-])(?:sha-?\d{1,3}|aes-?\d{0,3}|rsa|ecdsa|ecdhe?|hmac|(?:ed|x|curve)25519|pkcs\d{0,2}|x509|base64|utf-?8)(?:$|[_.:/-])/i,
];

const SCHEME = /(?:Bearer|bearer|Basic|SSWS|Bot) ([\w+/.~|:-]{12,4096}={0,2})(?![\w(])/y;
const SQL_PASSWORD = /identified (?:with \w{1,40} )?by ["']([!-~]{8,256}?)["'](?![!-(*-+--:<-~])/iy;

export const LABELLED_FORMS: readonly Form[] = [
  { rule, rank: RANK.label, keywords: KEYWORDS, find: labelledValues },
  {
    rule,
    rank: RANK.label,
    keywords: ["Bearer ", "bearer ", "Basic ", "SSWS ", "Bot ", "IDENTIFIED ", "identified "],
    *find(text, offsets) {
      for (const offset of offsets) {
        const token = matchAt(SCHEME, text, offset);
        const [all, value] = token ?? matchAt(SQL_PASSWORD, text, offset) ?? [];
        const found = value === undefined ? undefined : ruleOf(token === null ? "password" : "token", value);
        if (found && all && value) yield [offset + all.lastIndexOf(value), value, found];
      }
    },
  },
];

/** Returns the rule of a file that has nothing but one secret, such as `db_password.txt` or a downloaded key share. */
export function ruleOfFile(path: string, text: string): string | undefined {
  const value = text.length > FILE_BYTES_MAX ? "" : text.trim();
  if (!/^[!-~]{8,}$/.test(value) || !isRandom(value)) return undefined;
  const name = path.split(/[/!]/).at(-1) ?? "";
  // No common hash has the 33 bytes of a share.
  const isShare = /share|unseal|recovery/i.test(name)
    ? /^(?:[A-Za-z\d+/]{43}[A-Za-z\d+/=]|[\da-f]{64,66})$/.test(value)
    : /^(?:[A-Za-z\d+/]{44}|[\da-f]{66})$/.test(value);
  const kind = secretKindOf(name);
  if (isShare && (kind === undefined || /unseal|recovery/i.test(name))) return "key-share";
  return kind === undefined ? undefined : ruleOf(kind, value);
}

function* labelledValues(text: string, offsets: readonly number[]): Generator<Match> {
  let done = 0;
  for (const offset of offsets) {
    if (offset < done) continue;
    const nameEnd = offset + (matchAt(NAME_END, text, offset)?.[0].length ?? 0);
    done = nameEnd;
    // The header of a PEM block ends in dashes.
    if (matchAt(MAY_FOLLOW, text, nameEnd) === null || text.endsWith("--", nameEnd)) continue;
    // The token of a status badge is meant to be published.
    if (text.endsWith(".svg?token", nameEnd)) continue;
    const nameStart = (): number => offset - (matchAt(NAME_START, text, offset)?.[1]?.length ?? 0);
    for (const [start, value] of valuesAfter(text, nameEnd, nameStart)) {
      const isCandidate = isRandom(value) || isComposed(value);
      const kind = isCandidate ? kindOf(text.slice(nameStart(), nameEnd), value) : undefined;
      const found = kind && ruleOf(kind, value);
      if (found === undefined) continue;
      yield [start, value, found];
      done = start + value.length;
      break;
    }
  }
}

function kindOf(name: string, value: string): SecretKind | undefined {
  // A manifest lists the hashes of files.
  if (/\.(?:[cm]?[jt]sx?|json|map|md|html|css|py|go|rs|java|rb|php|[ch]|ya?ml|svg|png)$/.test(name)) return undefined;
  const kind = secretKindOf(name);
  if (kind === "key" && !/keys?\d{0,2}$/i.test(name)) return undefined;
  // Hex under any key of a program is mostly a hash or a test vector. Settings have names such as MAPS_KEY.
  return kind === "key" && /^[\da-f]+$/.test(value) && !/[_.-]/.test(name) ? undefined : kind;
}

/** Yields each reading of the value that follows a name. */
function* valuesAfter(text: string, nameEnd: number, nameStart: () => number): Generator<Match> {
  for (const gap of GAPS) {
    const length = matchAt(gap, text, nameEnd)?.[0].length;
    if (length === undefined) continue;
    const start = nameEnd + length;
    const [quoted] = matchAt(QUOTED, text, start) ?? [];
    if (quoted !== undefined) {
      if (!/^.\+.{1,400}\+.$|^.[,;)].{0,400}[:=(].$/.test(quoted)) yield [start + 1, quoted.slice(1, -1)];
      continue;
    }
    const [line] = matchAt(REST_OF_LINE, text, start) ?? [];
    const isSetting = line !== undefined && gap !== ELEMENT && matchAt(LINE_START, text, nameStart()) !== null;
    if (isSetting && !CODE.test(line) && !MEMBER.test(line)) yield [start, line];
    const [word] = matchAt(WORD, text, start) ?? [];
    if (word !== undefined && /[A-Za-z\d]{5}/.test(word) && !MEMBER.test(word)) yield [start, word];
  }
}

/** Returns the rule of a value under a name of this kind, unless the value is no secret. */
function ruleOf(kind: SecretKind, written: string): string | undefined {
  // Laravel names the encoding of its key.
  const value = written.replace(/^base64:/, "");
  if (value.length < LENGTH_MIN[kind] || (kind !== "password" && !TOKEN.test(value))) return undefined;
  if (!isRandom(value) && !(kind === "password" && isComposed(value))) return undefined;
  if (isPlaceholder(value) || isStockPassword(value) || NO_SECRET.some((form) => form.test(value))) return undefined;
  if (value.replace(/[^A-Za-z\d]/g, "").length < value.length / 2 || isCounting(value)) return undefined;
  const decoded = textInBase64(value)?.trim();
  if (decoded === undefined) return rule;
  // Docker, npm and HTTP write a login as base64 of `user:password`.
  const [, password] = /^[\w.@+-]{0,64}:(.*)$/.exec(decoded) ?? [];
  if (password !== undefined) return isPassword(password) && !password.includes(" ") ? "basicauth" : undefined;
  return isPassword(decoded) && (isRandom(decoded) || isComposed(decoded)) ? rule : undefined;
}

/** True for hex or base64 of the bytes of a test, such as 00 01 02. */
function isCounting(value: string): boolean {
  return isPattern(Buffer.from(value, /^[\da-f]+$/i.test(value) ? "hex" : "base64").toString("latin1"));
}

/** True for a password that a person made to satisfy a policy: both cases, a digit and a sign. */
function isComposed(value: string): boolean {
  return (
    [/[a-z]/, /[A-Z]/, /\d/, /[!@#%&*?^]/].every((kind) => kind.test(value)) && /^[\w!@#$%&*?^.+-]{10,40}$/.test(value)
  );
}
