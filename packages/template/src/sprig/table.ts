/** The functions of Sprig 3, without those that read the environment or the network, or make keys and certificates. */
import type { World } from "../helpers/time.ts";
import type { Functions } from "../values/function.ts";
import { CIPHER_FUNCTIONS } from "./ciphers.ts";
import { COLLECTION_FUNCTIONS } from "./collections.ts";
import { DATE_FUNCTIONS } from "./dates.ts";
import { ENCODING_FUNCTIONS } from "./encodings.ts";
import { LOGIC_FUNCTIONS } from "./logic.ts";
import { MATH_FUNCTIONS } from "./math.ts";
import { PATH_FUNCTIONS } from "./paths.ts";
import { patternFunctions, type WithPattern } from "./patterns.ts";
import { RANDOM_FUNCTIONS } from "./random.ts";
import { TEXT_FUNCTIONS } from "./text.ts";
import { URL_FUNCTIONS } from "./urls.ts";
import { VERSION_FUNCTIONS } from "./versions.ts";

const FUNCTIONS: Functions<World> = {
  ...TEXT_FUNCTIONS,
  ...ENCODING_FUNCTIONS,
  ...COLLECTION_FUNCTIONS,
  ...LOGIC_FUNCTIONS,
  ...MATH_FUNCTIONS,
  ...DATE_FUNCTIONS,
  ...PATH_FUNCTIONS,
  ...RANDOM_FUNCTIONS,
  ...CIPHER_FUNCTIONS,
  ...URL_FUNCTIONS,
  ...VERSION_FUNCTIONS,
};

/** These fail in both forms, so `mustAppend` is another name for `append`. */
const WITH_MUST = new Set(
  `append prepend push first rest last initial reverse uniq without has slice chunk compact merge mergeOverwrite deepCopy
  toJson toPrettyJson toRawJson regexMatch regexFind regexFindAll regexReplaceAll regexReplaceAllLiteral regexSplit`.split(
    /\s+/,
  ),
);

export function sprigFunctions(withPattern: WithPattern): Functions<World> {
  const plain = Object.entries({ ...FUNCTIONS, ...patternFunctions(withPattern) });
  const must = plain
    .filter(([name]) => WITH_MUST.has(name))
    .map(([name, definition]) => [`must${name.charAt(0).toUpperCase()}${name.slice(1)}`, definition] as const);
  return Object.fromEntries([...plain, ...must]);
}
