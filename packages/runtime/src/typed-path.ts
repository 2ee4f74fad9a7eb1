/**
 * The one reading of a path that a person types, in a command, a filter of the API or a field of the console. Spaces around it
 * do not count, a folder may lack its last slash, `+` is one segment, and `*` is the rest.
 */

export interface TypedPath {
  /** The text without the spaces around it. */
  readonly text: string;
  /** The same without leading slashes. */
  readonly path: string;
  /** `folder` ends in `/` or `/*`, and has no other wildcard. A `name` stands for a secret or a folder. */
  readonly kind: "name" | "folder" | "pattern";
  /** The patterns for `pathMatcher` that it stands for: `a/b` and `a/b/` for `a/b`. */
  readonly covers: readonly string[];
  /** Says what it stands for, as in "secret/app and all below it". */
  readonly description: string;
  readonly matches: (path: string) => boolean;
}

const PLUS = /(?<=^|\/)\+(?=\/|$)/;
/** Stands for a wildcard `+` while a pattern is divided. No path has it. */
const SEGMENT = "\0";

export function readPath(typed: string): TypedPath {
  const text = typed.trim();
  const path = text.replace(/^\/+/, "");
  const isOpen = path === "" || path.endsWith("/") || path.endsWith("*");
  const folder = path.replace(/(?<=\/)\*$/, "");
  // A * inside of a name matches itself too, and names such as *.example.com are common.
  const kind = PLUS.test(path) || folder.endsWith("*") ? "pattern" : isOpen ? "folder" : "name";
  const covers = isOpen ? [path] : [path, `${path}/`];
  const matchers = covers.map(pathMatcher);
  const whole = kind === "folder" ? `all below ${folder}` : path;
  const description = path === "" ? "all paths" : isOpen ? whole : `${path} and all below it`;
  return { text, path, kind, covers, description, matches: (other) => matchers.some((matches) => matches(other)) };
}

/** Returns the test for an exact path, a folder that ends in a slash, or a pattern. An empty text matches all paths. */
export function pathMatcher(pattern: string): (path: string) => boolean {
  if (isExactPath(pattern)) return (path) => path === pattern;
  const open = pattern === "" || pattern.endsWith("/") ? `${pattern}*` : pattern;
  const marked = open.split("/").map((segment) => (segment === "+" ? SEGMENT : segment));
  const [first = [], ...inner] = marked
    .join("/")
    .split("*")
    .map((piece) => piece.split(SEGMENT));
  const last = inner.pop();
  return (path) => {
    let at = endOfPiece(path, 0, first);
    if (last === undefined) return at === path.length;
    for (const piece of inner) if (at >= 0) at = endOfFirst(path, at, piece, 0);
    if (at < 0) return false;
    const [text = ""] = last;
    if (last.length === 1) return at <= path.length - text.length && path.endsWith(text);
    return endOfFirst(path, at, last, path.length) >= 0;
  };
}

/** True if `pathMatcher` matches only the path itself. */
export function isExactPath(pattern: string): boolean {
  return pattern !== "" && !pattern.endsWith("/") && fixedStart(pattern) === pattern;
}

/** Returns the text before the first wildcard. */
export function fixedStart(pattern: string): string {
  const [start = ""] = pattern.split(PLUS);
  return start.split("*")[0] ?? "";
}

/** Returns the end of the first match of a piece from `from` on that ends at `minEnd` or later, or -1. */
function endOfFirst(path: string, from: number, piece: readonly string[], minEnd: number): number {
  const [text = ""] = piece;
  for (let at = path.indexOf(text, from); at >= 0; at = at < path.length ? path.indexOf(text, at + 1) : -1) {
    const end = endOfPiece(path, at, piece);
    if (end >= minEnd) return end;
  }
  return -1;
}

/** `piece` has the texts around its wildcards `+`. Returns the end of its match at `start`, or -1. */
function endOfPiece(path: string, start: number, piece: readonly string[]): number {
  let at = start;
  for (const [index, text] of piece.entries()) {
    if (index > 0) {
      const slash = path.indexOf("/", at);
      const end = slash < 0 ? path.length : slash;
      if (end === at) return -1;
      at = end;
    }
    if (!path.startsWith(text, at)) return -1;
    at += text.length;
  }
  return at;
}

/** Returns the test whether a name contains `text`, in any case. There `*` stands for any characters, and `?` for one. */
export function nameMatcher(text: string): (name: string) => boolean {
  const pieces = text
    .toLowerCase()
    .split("*")
    .map((piece) => Array.from(piece));
  return (name) => {
    const characters = Array.from(name.toLowerCase());
    let at = 0;
    for (const piece of pieces) {
      const fits = (): boolean => piece.every((wanted, i) => wanted === "?" || wanted === characters[at + i]);
      while (at + piece.length <= characters.length && !fits()) at++;
      at += piece.length;
    }
    return at <= characters.length;
  };
}
