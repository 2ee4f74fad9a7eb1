/** Reads what the name of a key, variable or parameter says about its value. */

/** A password has any characters, and a token only those of base64 and URLs. Many values of a `key` are no secrets. */
export type SecretKind = "password" | "token" | "key";

const setOf = (words: string): ReadonlySet<string> => new Set(words.split(" "));

const PASSWORD = /passw(?:or)?d|passphrase|secret(?!ar)|(?<!by|com)pass$|^(?:pwd?|psk|pin)$/;
const TOKEN =
  /tokens?$|credentials?$|^(?:creds?|pat|auth|authorization|bearer|sig)$|(?:api|access|private|auth|app)keys?$/;
/** These words make a key secret. */
const BEFORE_SECRET_KEY = setOf(
  "api access private auth app application master signing encryption license licence account shared preshared " +
    "subscription admin service write deploy client consumer session hmac jwt integration routing",
);
/** These words make a key or token public. */
const BEFORE_PUBLIC = setOf(
  "public pub publishable site host cache primary foreign partition sort row object idempotency gpg pgp next page " +
    "pagination continuation csrf xsrf sync cancel recv",
);
/** With one of these after the secret word, the value only describes a secret, as in `token_url`. */
const DESCRIBING = setOf(
  "id ids name names file path dir url uri endpoint type hash sha digest checksum fingerprint thumbprint length size " +
    "arn ref version regex regexp pattern chars characters charset alphabet accessor prefix address ttl algorithm alg " +
    "public pub format label",
);
const PROTECTED = setOf("wrapped encrypted sealed hashed");
const SETTINGS = setOf(
  "user username login name host hostname server address addr domain port region zone env environment stage database " +
    "db dbname schema bucket namespace queue topic email owner team type engine driver mode level version path " +
    "url uri endpoint file dir realm timezone tz locale issuer audience scope scopes algorithm image",
);

/** Returns the kind of secret that a name announces, such as `password` for `dbPassword`. */
export function secretKindOf(name: string): SecretKind | undefined {
  const words = wordsOf(name);
  const at = words.findLastIndex((word) => PASSWORD.test(word) || TOKEN.test(word) || /keys?$/.test(word));
  const [before = "", word] = [words[at - 1], words[at]];
  if (word === undefined) return undefined;
  // The secret ID of an AppRole is its password.
  if (word === "secret" && words.slice(at + 1).join() === "id") return "token";
  if (words.slice(at + 1).some((each) => DESCRIBING.has(each))) return undefined;
  if (words.some((each) => PROTECTED.has(each))) return undefined;
  if (PASSWORD.test(word) || PASSWORD.test(before)) return "password";
  if (BEFORE_PUBLIC.has(before) || words[at - 2] === "public" || /^pub(?:lic)?key/.test(word)) return undefined;
  return TOKEN.test(word) || BEFORE_SECRET_KEY.has(before) ? "token" : "key";
}

/** True if the name ends in the word for a setting, such as `host` or `realm`. */
export function namesSetting(name: string): boolean {
  return SETTINGS.has(wordsOf(name).at(-1) ?? "");
}

function wordsOf(name: string): readonly string[] {
  const separated = name.replace(/([a-z])(?=[A-Z])|([A-Z])(?=[A-Z][a-z])/g, "$1$2_");
  return separated.toLowerCase().match(/[a-z]+/g) ?? [];
}
