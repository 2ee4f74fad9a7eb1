/**
 * Finds paths that stand for everything that patterns have in common, so that an ACL can be judged on a few paths. In these
 * paths the characters `+` and `*` stand for names that no pattern spells out. Such a path matches only the patterns that
 * all of the paths it stands for match. So if a rule wins anywhere within a pattern, it wins on one of their common paths.
 */
import type { Pacer } from "@strongroom/logical";
import { type PathPattern, parsePattern } from "./path-pattern.ts";
import type { PathRule } from "./policy.ts";

interface Segment {
  /** A common path has the segment in this form. */
  readonly text: string;
  /** The start of all names that it matches. */
  readonly start: string;
  readonly isExact: boolean;
}

const ANY: Segment = { text: "*", start: "", isExact: false };
const PLUS: Segment = { text: "+", start: "", isExact: false };
const STEPS_BETWEEN_PAUSES = 2000;
const CHARACTERS_A_STEP = 8;

/** The patterns of the rules of an ACL. */
export class Patterns {
  readonly #patterns: readonly PathPattern[];
  /** The depths at which a longer path of unnamed segments can match other patterns, with the fewest segments that they name. */
  readonly #depths: readonly (readonly [depth: number, named: number])[];

  constructor(patterns: readonly PathPattern[]) {
    const depths = new Map<number, number>();
    for (const pattern of patterns) {
      const segments = segmentsOf(pattern);
      const named = segments.findLastIndex(({ start }) => start !== "") + 1;
      if (named === segments.length) continue;
      // The path of a list has one segment more, which is empty.
      for (const depth of [segments.length - 1, segments.length, segments.length + 1])
        depths.set(depth, Math.min(named, depths.get(depth) ?? named));
    }
    this.#patterns = patterns;
    this.#depths = [...depths].sort(([a], [b]) => a - b);
  }

  /**
   * Calls `judge` for the common paths of each of `scopes` with each pattern. It gets the result for the next shorter path of
   * the same two patterns, or undefined. The pacer is charged for the comparisons and for the decisions of `judge`.
   */
  async visit<T>(
    scopes: readonly PathPattern[],
    pacer: Pacer,
    judge: (path: string, shorter: T | undefined) => T,
  ): Promise<void> {
    for (const [shortest, isOpen] of await this.#shortestPaths(scopes, pacer)) {
      const least = shortest.split("/").length;
      const deeper = isOpen ? this.#depths.filter(([depth, named]) => depth > least && named <= least) : [];
      await pacer.step(this.#depths.length);
      let shorter: T | undefined;
      for (const path of [shortest, ...deeper.map(([depth]) => shortest + "/*".repeat(depth - least))]) {
        shorter = judge(path, shorter);
        await pacer.step(stepsOfDecision(path));
      }
    }
  }

  /** The value is true if the two patterns have longer paths in common too. */
  async #shortestPaths(scopes: readonly PathPattern[], pacer: Pacer): Promise<ReadonlyMap<string, boolean>> {
    const paths = new Map<string, boolean>();
    let steps = 0;
    for (const scope of scopes) {
      for (const pattern of this.#patterns) {
        const path = commonPath(scope, pattern);
        steps += 1 + Math.min(scope.key.length, pattern.key.length) / CHARACTERS_A_STEP;
        if (path !== undefined) {
          steps += paths.has(path) ? path.length : stepsOfDecision(path);
          paths.set(path, paths.get(path) === true || (scope.glob && pattern.glob));
        }
        if (steps < STEPS_BETWEEN_PAUSES) continue;
        await pacer.step(steps);
        steps = 0;
      }
    }
    await pacer.step(steps);
    return paths;
  }
}

/** Returns the shortest and most general path that both patterns match, or undefined if there is none. */
export function commonPath(a: PathPattern, b: PathPattern): string | undefined {
  const first = segmentsOf(a);
  const second = segmentsOf(b);
  if (first.length !== second.length && !(first.length < second.length ? a : b).glob) return undefined;
  const texts: string[] = [];
  for (let i = 0; i < first.length || i < second.length; i++) {
    const common = narrower(first[i] ?? ANY, second[i] ?? ANY);
    if (common === undefined) return undefined;
    texts.push(common.text);
  }
  return texts.join("/");
}

/** The pattern that a rule has for some identity: each segment with a template matches any name. */
export function widestPattern({ template }: PathRule): PathPattern {
  const segments = template
    .map((part) => (typeof part === "string" ? part : "\0"))
    .join("")
    .split("/");
  const widen = (segment: string, i: number): string => {
    if (!segment.includes("\0")) return segment;
    return i === segments.length - 1 && segment.endsWith("*") ? "*" : "+";
  };
  return parsePattern(segments.map(widen).join("/"));
}

/** Routes the path, and looks it up several times. */
function stepsOfDecision(path: string): number {
  return 100 + 2 * path.length;
}

/** Returns undefined if no name matches both. */
function narrower(one: Segment, other: Segment): Segment | undefined {
  if (one.isExact && other.isExact) return one.text === other.text ? one : undefined;
  const isOne =
    one.isExact ||
    (!other.isExact && (one.start.length > other.start.length || (other !== PLUS && one.start === other.start)));
  const [narrow, wide] = isOne ? [one, other] : [other, one];
  return narrow.start.startsWith(wide.start) ? narrow : undefined;
}

const split = new WeakMap<PathPattern, readonly Segment[]>();

function segmentsOf(pattern: PathPattern): readonly Segment[] {
  let segments = split.get(pattern);
  if (segments === undefined) {
    segments = pattern.literal.split("/").map((text, i, { length }) => {
      if (pattern.glob && i === length - 1) return { text: `${text}*`, start: text, isExact: false };
      return text === "+" ? PLUS : { text, start: text, isExact: true };
    });
    split.set(pattern, segments);
  }
  return segments;
}
