/** Tells the settings that are stored beside secrets from the secrets, since a setting appears in many files. */
import { namesSetting, secretKindOf } from "./names.ts";
import { isReference } from "./placeholders.ts";
import { isRandom } from "./randomness.ts";
import { urlCredentials } from "./urls.ts";

export const VALUE_BYTES_MIN = 8;
const NUMBER_DIGITS_MIN = 12;
const DISTINCT_CHARACTERS_MIN = 4;
const WORD_LETTERS_MAX = 14;
const RANDOM_PART_MIN = 16;
const SETTING_BYTES_MAX = 1024;

const COMMON = new Set(
  (
    "password changeme change-me disabled required optional undefined localhost postgres postgresql production " +
    "development verify-full verify-ca application/json administrator"
  ).split(" "),
);
const PUBLIC_KEY = /^(?:ssh-(?:rsa|dss|ed25519)|ecdsa-sha2-nistp\d{3}) AAAA[^\n]*$/;
/** These are public under any name that does not announce a secret. */
const PUBLIC_FORMS = [
  // A host or a mail address, with or without a port.
  /^(?:[\w.+-]{1,64}@)?(?:[a-z\d-]{1,63}\.){1,8}[a-z]{2,13}(?::\d{1,5})?$/,
  /^(?:[a-z][a-z\d.-]{0,62}|\[[\da-f:]{2,39}\]):\d{2,5}$/,
  /^[\d.]{7,15}(?::\d{1,5}|\/\d{1,2})?$/,
  /^(?:Africa|America|Antarctica|Asia|Atlantic|Australia|Europe|Indian|Pacific|Etc|US)\/[\w/+-]{2,40}$/,
  /^(?:application|text|image)\/[a-z.+-]{2,60}$/,
  // A path, a locale, a cloud's region, and a resource of AWS.
  /^\.{0,2}(?:\/[a-z\d_.-]{1,64}){2,16}\/?$/,
  /^[a-z]{2}_[A-Z]{2}\.[\w-]{4,10}$/,
  /^[a-z]{2,12}-(?:north|south|east|west|central)[a-z]{0,4}-?\d[a-z]?$/,
  /^arn:aws[\w:/.*-]{1,200}$/,
];

/** True if the value of this key is too short or too common to be a finding. `value` has one character for each byte. */
export function isCommon(key: string, value: string): boolean {
  if (value.length < VALUE_BYTES_MIN || COMMON.has(value.toLowerCase())) return true;
  if (new Set(value.slice(0, SETTING_BYTES_MAX)).size < DISTINCT_CHARACTERS_MIN || PUBLIC_KEY.test(value)) return true;
  if (value.length > SETTING_BYTES_MAX || value.includes("\n")) return false;
  if (/^(?:\$\{\w+\}|\{\{[\w .]+\}\})$/.test(value)) return true;
  const isSetting = namesSetting(key);
  if (!isSetting && secretKindOf(key) !== undefined) return false;
  if (/^[a-z][\w+.:-]{0,40}:\/\/\S+$/i.test(value)) return isPublicUrl(value);
  if (isSetting && /^[\w.@:/, -]+$/.test(value)) return !hasRandomPart(value);
  if (value.split(/, ?/).every((item) => PUBLIC_FORMS.some((form) => form.test(item))))
    return !isRandom(longest(value));
  // A number, a date, or one word.
  if (/^[\d.:TZ/+-]{1,32}$/.test(value)) return !/^\d+$/.test(value) || value.length < NUMBER_DIGITS_MIN;
  return value.length <= WORD_LETTERS_MAX && /^[A-Za-z][a-z]+$/.test(value);
}

/** The URL of a webhook has its secret in the path. */
function isPublicUrl(url: string): boolean {
  const afterScheme = url.slice(url.indexOf("://") + 3);
  const hasPassword = urlCredentials(url).some(({ password }) => !isReference(password));
  const parameters = [...url.matchAll(/[?&;]([\w.-]{1,64})=/g)];
  const withoutHost = afterScheme.replace(/^([^/@]{0,256}@)?[^/?;]{0,256}/, "$1/");
  return !hasPassword && !hasRandomPart(withoutHost) && parameters.every(([, name = ""]) => !secretKindOf(name));
}

function hasRandomPart(value: string): boolean {
  return value.split(/[.@:/, ?&;=]/).some((part) => part.length >= RANDOM_PART_MIN && /\d|[a-z][A-Z]/.test(part));
}

function longest(value: string): string {
  return value.split(/[.@:/,-]/).reduce((best, part) => (part.length > best.length ? part : best));
}
