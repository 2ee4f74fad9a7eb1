/** Tells generated text from words and identifiers. Entropy cannot: a long identifier has as many different letters. */

/** For each letter from a to z, the letters that often follow it in English and in source code. */
const FOLLOWERS = (
  "bcdfgiklmnprstuvwxy aeilorsuy acehiklorstuy abdeiorsuy abcdefglmnpqrstvwxy aefilortuy aeghilnorsu aeiortu " +
  "abcdefglmnoprstvxz aeosu eis adefilostuvy abeimopsu acdefgiklnostuvy abcdfgiklmnoprstuvwx aehiloprstu u " +
  "acdegiklmnorstuvy acehiklopstuwy acehiloprstuy abcdefgilmnprst aeio aehinor eipt elmnpst aeio"
).split(" ");
const LETTER_A = 0x61;
const SEPARATORS = "_-./: ";
const JUDGED_LENGTH_MAX = 400;
/** Random letters and digits have about 0.65 for each pair, and identifiers about 0.15. */
const SURPRISE_PER_PAIR_MIN = 0.37;
const SURPRISE_MIN = 4.2;
const DISTINCT_MIN = 8;

/** True if the neighbouring characters of a text are as unlikely as those of a generated one. */
export function isRandom(whole: string): boolean {
  const text = whole.slice(0, JUDGED_LENGTH_MAX);
  let [pairs, surprise] = [0, 0];
  for (let at = 1; at < text.length; at++) {
    const [first, second] = [text.charAt(at - 1), text.charAt(at)];
    if (SEPARATORS.includes(first) || SEPARATORS.includes(second)) continue;
    pairs++;
    surprise += surpriseOf(first, second);
  }
  return surprise >= Math.max(SURPRISE_MIN, pairs * SURPRISE_PER_PAIR_MIN) && /[a-z]/i.test(text) && !isPattern(text);
}

/** True for repetitions and alphabets, such as `a1a1a1a1` and `abcdef123456`. */
export function isPattern(whole: string): boolean {
  const text = whole.slice(0, JUDGED_LENGTH_MAX).toLowerCase();
  if (new Set(text).size < Math.min(DISTINCT_MIN, text.length / 2)) return true;
  const steps = (distance: number): number => {
    let count = 0;
    for (let at = distance; at < text.length; at++) {
      if (text.charCodeAt(at) - text.charCodeAt(at - distance) === 1) count++;
    }
    return count;
  };
  return Math.max(steps(1), steps(2)) >= text.length / 2;
}

function surpriseOf(first: string, second: string): number {
  const [before, after] = [classOf(first), classOf(second)];
  if (before === "symbol" || after === "symbol") return 0.7;
  if (before === "digit") return after === "digit" ? 0.4 : 1;
  if (after === "digit" || (before === "lower" && after === "upper")) return 0.6;
  return FOLLOWERS[first.toLowerCase().charCodeAt(0) - LETTER_A]?.includes(second.toLowerCase()) ? 0 : 1;
}

function classOf(character: string): "lower" | "upper" | "digit" | "symbol" {
  if (character >= "a" && character <= "z") return "lower";
  if (character >= "A" && character <= "Z") return "upper";
  return character >= "0" && character <= "9" ? "digit" : "symbol";
}
