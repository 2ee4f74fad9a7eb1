/** A form is a rule that knows a kind of credential by its text. */
import { hasCountingDigits, isPlaceholder } from "../text/placeholders.ts";

/** A credential at an offset, with its rule if that is not the form's own. */
export type Match = readonly [offset: number, value: string, rule?: string];

/** Where the matches of two forms overlap, only that of the lower rank is reported. A form without a rank has 0. */
export const RANK = { vendor: 1, container: 2, label: 3 } as const;

export interface Form {
  readonly rule: string;
  readonly rank?: number;
  /** Each match contains one of these, of at least three characters. A form without any searches every text. */
  readonly keywords: readonly string[];
  /** True if the form needs the surroundings of a match, which a decoded piece lacks. */
  readonly isNeverDecoded?: boolean;
  /** True if a match may lie kilobytes away from its keyword. */
  readonly reachesFar?: boolean;
  /** `offsets` are those of the keywords, in ascending order. */
  find(text: string, offsets: readonly number[]): Iterable<Match>;
}

/** Returns the form of a global expression. */
export function matching(
  rule: string,
  keywords: readonly string[],
  pattern: RegExp,
  isReal: (value: string) => boolean = isFilledIn,
): Form {
  return {
    rule,
    keywords,
    *find(text) {
      for (const { 0: value, index } of text.matchAll(pattern)) if (isReal(value)) yield [index, value];
    },
  };
}

/** Returns the match of a sticky expression at an offset. */
export function matchAt(pattern: RegExp, text: string, offset: number): RegExpExecArray | null {
  pattern.lastIndex = offset;
  return pattern.exec(text);
}

/** False for a token whose end is a placeholder, such as `hvs.xxxx`, or whose digits count past ten. */
export function isFilledIn(token: string): boolean {
  return !isPlaceholder(token.slice(-32)) && !hasCountingDigits(token);
}
