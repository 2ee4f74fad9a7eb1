/** Tells the settings that are stored beside secrets from the secrets, since a setting appears in many files. */

export const VALUE_BYTES_MIN = 8;
const NUMBER_DIGITS_MIN = 12;
const DISTINCT_CHARACTERS_MIN = 4;
const WORD_LETTERS_MAX = 14;
const RANDOM_PART_MIN = 16;

const COMMON = new Set(
  (
    "password changeme change-me disabled required optional undefined localhost postgres postgresql production " +
    "development verify-full verify-ca application/json administrator"
  ).split(" "),
);
const SECRET_WORDS = ["pass", "pwd", "secret", "token", "key", "credential", "pin"];
const SETTING_WORDS = new Set(
  (
    "user username login name host hostname server address addr domain port region zone env environment stage database " +
    "db dbname schema bucket namespace queue topic email owner team type engine driver mode level version path"
  ).split(" "),
);

/** True if the value of this key is too short or too common to be a finding. `value` has one character for each byte. */
export function isCommon(key: string, value: string): boolean {
  if (value.length < VALUE_BYTES_MIN || COMMON.has(value.toLowerCase())) return true;
  if (new Set(value.slice(0, 1024)).size < DISTINCT_CHARACTERS_MIN) return true;
  const name = key.replace(/([a-z])([A-Z])/g, "$1_$2").toLowerCase();
  const isSetting = SETTING_WORDS.has(name.split(/[^a-z]/).findLast((word) => word !== "") ?? "");
  if (!isSetting && SECRET_WORDS.some((word) => name.includes(word))) return false;
  if (isPublicUrl(value)) return true;
  if (isSetting) return /^[\w.@:/ -]+$/.test(value) && !hasRandomPart(value);
  // A number, a date, an IP address with its port, or one word.
  if (/^[\d.:TZ/+-]{1,32}$/.test(value)) return !/^\d+$/.test(value) || value.length < NUMBER_DIGITS_MIN;
  return value.length <= WORD_LETTERS_MAX && /^[A-Za-z][a-z]+$/.test(value);
}

/** The URL of a webhook has its secret in the path. */
function isPublicUrl(value: string): boolean {
  const url = value.includes("://") ? URL.parse(value) : null;
  return url !== null && url.password === "" && url.search === "" && !hasRandomPart(`${url.username}/${url.pathname}`);
}

function hasRandomPart(value: string): boolean {
  return value.split(/[.@:/ ]/).some((part) => part.length >= RANDOM_PART_MIN && /\d|[a-z][A-Z]/.test(part));
}
