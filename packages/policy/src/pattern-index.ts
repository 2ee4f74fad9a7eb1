/**
 * Finds the winning pattern for a path. Exact paths are in a map. All others are in a tree of segments, including `+`;
 * a pattern that ends in `*` stores its incomplete last segment in the node above. Segments at which no patterns part share a
 * node, so the tree has at most two nodes for each pattern, however deep they are. A search visits each node at most once, so
 * its cost depends on the matches and not on the number of rules.
 */
import { comparePatterns, type PathPattern } from "./path-pattern.ts";

interface Ranked<T> {
  readonly value: T;
  /** Higher wins. */
  readonly rank: number;
  /** The pattern without its `*`. Each whole segment ends in a slash, also the last one. */
  readonly text: string;
}

interface Node<T> {
  /** The segments that all patterns below have next, as the texts between their `+` segments. */
  readonly run: readonly string[];
  literals: Map<string, Node<T>> | undefined;
  plus: Node<T> | undefined;
  end: Ranked<T> | undefined;
  /** The texts before the `*`, longest first, so that the first match is the best of this node. */
  tails: readonly { readonly length: number; readonly byText: ReadonlyMap<string, Ranked<T>> }[];
}

const NONE: readonly never[] = [];
const PLUS_SEGMENT = /(?<=^|\/)\+(?=\/)/;

export class PatternIndex<T extends { readonly pattern: PathPattern }> {
  readonly #exact = new Map<string, T>();
  readonly #root: Node<T>;

  /** The keys of `values` are unique. */
  constructor(values: readonly T[]) {
    const ordered: T[] = [];
    for (const value of values) {
      if (value.pattern.kind === "exact") this.#exact.set(value.pattern.literal, value);
      else ordered.push(value);
    }
    ordered.sort((a, b) => comparePatterns(a.pattern, b.pattern));
    const textOf = ({ literal, glob }: PathPattern): string => (glob ? literal : `${literal}/`);
    this.#root = nodeOf(
      ordered.map((value, rank) => ({ value, rank, text: textOf(value.pattern) })),
      0,
    );
  }

  exact(path: string): T | undefined {
    return this.#exact.get(path);
  }

  /** The best matching prefix or `+` pattern, with its rank among all of them. */
  best(path: string): Ranked<T> | undefined {
    return search(this.#root, `${path}/`, 0, undefined);
  }
}

/** The texts of `patterns` are equal before `from`, which is the start of a segment. */
function nodeOf<T extends { readonly pattern: PathPattern }>(patterns: readonly Ranked<T>[], from: number): Node<T> {
  const at = endOfRun(patterns, from);
  const run = at === from ? NONE : (patterns[0]?.text.slice(from, at).split(PLUS_SEGMENT) ?? NONE);
  const node: Node<T> = { run, literals: undefined, plus: undefined, end: undefined, tails: NONE };
  const [only] = patterns;
  if (only !== undefined && patterns.length === 1) {
    const tail = only.text.slice(at);
    if (only.value.pattern.glob) node.tails = [{ length: tail.length, byText: new Map([[tail, only]]) }];
    else node.end = only;
    return node;
  }
  const groups = Map.groupBy(patterns, ({ text }) => text.slice(at, Math.max(at, text.indexOf("/", at) + 1)));
  for (const [segment, group] of groups) {
    if (segment === "") {
      node.end = group.find(({ value }) => !value.pattern.glob);
      node.tails = tailsOf(
        group.filter(({ value }) => value.pattern.glob),
        at,
      );
    } else if (segment === "+/") {
      node.plus = nodeOf(group, at + segment.length);
    } else {
      node.literals ??= new Map();
      node.literals.set(segment, nodeOf(group, at + segment.length));
    }
  }
  return node;
}

/** Returns the position after the last whole segment that all patterns share. */
function endOfRun<T>(patterns: readonly Ranked<T>[], from: number): number {
  const first = patterns[0]?.text ?? "";
  if (patterns.length === 1) return first.lastIndexOf("/") + 1;
  for (let at = from; ; ) {
    const segment = first.slice(at, Math.max(at, first.indexOf("/", at) + 1));
    if (segment === "" || !patterns.every(({ text }) => text.startsWith(segment, at))) return at;
    at += segment.length;
  }
}

function tailsOf<T>(patterns: readonly Ranked<T>[], at: number): Node<T>["tails"] {
  return [...Map.groupBy(patterns, ({ text }) => text.length - at)]
    .map(([length, group]) => ({ length, byText: new Map(group.map((each) => [each.text.slice(at), each])) }))
    .sort((a, b) => b.length - a.length);
}

/** `path` ends in a slash, and `from` is the start of its next segment, or its length. */
function search<T>(node: Node<T>, path: string, from: number, best: Ranked<T> | undefined): Ranked<T> | undefined {
  let at = from;
  for (let i = 0; i < node.run.length; i++) {
    const text = node.run[i] as string;
    if (i > 0) at = path.indexOf("/", at);
    if (at < 0 || !path.startsWith(text, at)) return best;
    at += text.length;
  }
  if (at === path.length) return better(best, node.end);
  const next = path.indexOf("/", at) + 1;
  let found = best;
  for (const { length, byText } of node.tails) {
    const ranked = length < next - at ? byText.get(path.slice(at, at + length)) : undefined;
    if (ranked === undefined) continue;
    found = better(found, ranked);
    break;
  }
  const literal = node.literals?.get(path.slice(at, next));
  if (literal !== undefined) found = search(literal, path, next, found);
  return node.plus === undefined ? found : search(node.plus, path, next, found);
}

function better<T>(a: Ranked<T> | undefined, b: Ranked<T> | undefined): Ranked<T> | undefined {
  if (a === undefined || b === undefined) return a ?? b;
  return a.rank >= b.rank ? a : b;
}
