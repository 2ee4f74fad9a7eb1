/**
 * Finds the path of a backend that serves a request. In each segment a literal wins over `:name`, and that over the
 * rest (`*name`), whatever the order of declaration, so `keys/config` and `keys/:name` can coexist. A rest may end in a
 * literal (`*name/tune`), which wins over the rest alone. Matching visits each node of the pattern tree at most once.
 */
import { assert, LogicalError } from "@strongroom/runtime";

export interface RouteMatch<T> {
  readonly route: T;
  readonly captures: ReadonlyMap<string, string>;
}

interface Leaf {
  /** The position of the route in its list. */
  readonly index: number;
  readonly names: readonly string[];
}

interface Branch {
  readonly literals: Map<string, Branch>;
  param: Branch | undefined;
  glob: Leaf | undefined;
  /** Rests that end in "/" and this text. */
  readonly endings: Map<string, Leaf>;
  end: Leaf | undefined;
}

/** By their patterns: all mounts of a type share one tree. */
const trees = new Map<string, Branch>();

export class Router<T extends { readonly pattern: string }> {
  readonly #routes: readonly T[];
  readonly #root: Branch;

  constructor(routes: readonly T[]) {
    this.#routes = routes;
    this.#root = treeOf(routes.map(({ pattern }) => pattern));
  }

  /**
   * A trailing slash is not a segment, so that LIST `keys/` finds `keys`; the rest (`*name`) keeps it. Throws
   * `LogicalError` invalid_path for empty, `.` and `..` segments and for control characters.
   */
  route(path: string): RouteMatch<T> | undefined {
    checkPath(path);
    const values: string[] = [];
    const leaf = match(this.#root, path, 0, values);
    if (leaf === undefined) return undefined;
    const captures = new Map<string, string>();
    for (const [i, name] of leaf.names.entries()) captures.set(name, values[i] ?? "");
    return { route: this.#routes[leaf.index] as T, captures };
  }
}

function treeOf(patterns: readonly string[]): Branch {
  const key = JSON.stringify(patterns);
  const root = trees.getOrInsertComputed(key, () => {
    const tree = newBranch();
    for (const [index, pattern] of patterns.entries()) add(tree, pattern, index);
    return tree;
  });
  return root;
}

function add(root: Branch, pattern: string, index: number): void {
  const names: string[] = [];
  let branch = root;
  const segments = pattern === "" ? [] : pattern.split("/");
  for (const [i, segment] of segments.entries()) {
    assert(segment !== "", `the pattern "${pattern}" has an empty segment`);
    if (segment.startsWith("*")) {
      addRest(branch, pattern, { index, names: [...names, segment.slice(1)] }, segments.slice(i + 1));
      return;
    }
    if (segment.startsWith(":")) {
      names.push(segment.slice(1));
      branch.param ??= newBranch();
      branch = branch.param;
      continue;
    }
    branch = branch.literals.getOrInsertComputed(segment, newBranch);
  }
  assert(branch.end === undefined, `the pattern "${pattern}" is declared twice`);
  branch.end = { index, names };
}

function addRest(branch: Branch, pattern: string, leaf: Leaf, ending: readonly string[]): void {
  assert(
    ending.every((segment) => /^[^:*]/.test(segment)),
    `only literals can follow the rest in "${pattern}"`,
  );
  if (ending.length === 0) {
    assert(branch.glob === undefined, `the pattern "${pattern}" is declared twice`);
    branch.glob = leaf;
    return;
  }
  const text = `/${ending.join("/")}`;
  assert(!branch.endings.has(text), `the pattern "${pattern}" is declared twice`);
  branch.endings.set(text, leaf);
}

/** The captures of `pattern`, in order. */
export function captureNames(pattern: string): readonly string[] {
  const names: string[] = [];
  for (const segment of pattern.split("/")) if (segment[0] === ":" || segment[0] === "*") names.push(segment.slice(1));
  return names;
}

function newBranch(): Branch {
  return { literals: new Map(), param: undefined, glob: undefined, endings: new Map(), end: undefined };
}

/** Recurses as deep as the deepest pattern of the backend, whatever the path's length. */
function match(branch: Branch, path: string, at: number, values: string[]): Leaf | undefined {
  if (at >= path.length) {
    // "data/" ends exactly here and still has an (empty) rest to capture; "data" ended one slash earlier.
    if (branch.end === undefined && branch.glob !== undefined && at === path.length) {
      values.push("");
      return branch.glob;
    }
    return branch.end;
  }
  const slash = path.indexOf("/", at);
  const segment = slash === -1 ? path.slice(at) : path.slice(at, slash);
  const next = slash === -1 ? path.length + 1 : slash + 1;
  const literal = branch.literals.get(segment);
  const mark = values.length;
  if (literal !== undefined) {
    const leaf = match(literal, path, next, values);
    if (leaf !== undefined) return leaf;
    values.length = mark;
  }
  if (branch.param !== undefined) {
    values.push(segment);
    const leaf = match(branch.param, path, next, values);
    if (leaf !== undefined) return leaf;
    values.length = mark;
  }
  for (const [ending, leaf] of branch.endings) {
    if (!path.endsWith(ending) || path.length - ending.length <= at) continue;
    values.push(path.slice(at, path.length - ending.length));
    return leaf;
  }
  if (branch.glob !== undefined) values.push(path.slice(at));
  return branch.glob;
}

/**
 * Validates a path. Throws `LogicalError` invalid_path for a path that no request can have. The listeners refuse these
 * too, but engines must not depend on that.
 */
export function checkPath(path: string): void {
  let start = 0;
  for (let i = 0; i <= path.length; i++) {
    const c = i === path.length ? 0x2f : path.charCodeAt(i);
    if (c < 0x20 || c === 0x7f) throw new LogicalError("invalid_path", "path cannot contain control characters");
    // A backslash is a character of a name. It ends dots too, because URL parsers and Windows take it for a slash.
    if (c !== 0x2f && c !== 0x5c) continue;
    const length = i - start;
    const empty = length === 0 && c === 0x2f && path.charCodeAt(i - 1) !== 0x5c;
    if (empty && i < path.length) throw new LogicalError("invalid_path", "path cannot contain empty segments");
    const dots = length > 0 && length < 3 && path.charCodeAt(start) === 0x2e && path.charCodeAt(i - 1) === 0x2e;
    if (dots) throw new LogicalError("invalid_path", "path cannot contain parent references");
    start = i + 1;
  }
}
