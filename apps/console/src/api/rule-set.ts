/** A token's rules, evaluated in the browser. They decide only what the console offers: the node decides each request. */

interface RuleBody {
  readonly capabilities: readonly string[];
  readonly min_wrapping_ttl?: number;
  readonly max_wrapping_ttl?: number;
  readonly control_group?: unknown;
}

/** The response of `sys/internal/ui/resultant-acl`. Templates are already replaced. */
export interface ResultantAcl {
  readonly root: boolean;
  readonly exact_paths: Readonly<Record<string, RuleBody>>;
  /** A prefix comes without its `*`, and a pattern with `+` as it was written. */
  readonly glob_paths: Readonly<Record<string, RuleBody>>;
}

interface Rule {
  /** The pattern without its `*`. */
  readonly literal: string;
  readonly segments: readonly string[];
  readonly isGlob: boolean;
  readonly denies: boolean;
  readonly capabilities: readonly string[];
}

const LISTING = ["list", "scan"];
const ANY = ["read", "list", "scan", "create", "update", "patch", "delete"];
/** Stands for a name that no rule mentions. */
const UNNAMED = "\u0001";

export class RuleSet {
  readonly #isRoot: boolean;
  readonly #prefix: string;
  readonly #exact: ReadonlyMap<string, Rule>;
  /** The winning pattern comes first. */
  readonly #patterns: readonly Rule[];
  readonly #granting: readonly Rule[];

  /** `prefix` leads from the token's namespace to that of the paths, such as `team/`. */
  constructor({ root, exact_paths: exact, glob_paths: globs }: ResultantAcl, prefix = "") {
    this.#isRoot = root;
    this.#prefix = prefix;
    this.#exact = new Map(Object.entries(exact).map(([path, body]) => [path, ruleOf(path, false, body)]));
    this.#patterns = globsOf(globs)
      .map(([pattern, body]) => ruleOf(pattern.replace(/\*$/, ""), pattern.endsWith("*"), body))
      .sort(byPriority);
    this.#granting = [...this.#exact.values(), ...this.#patterns].filter(({ denies }) => !denies);
  }

  /** True if the token has one of the capabilities on the path, or any if none is given. A listed path ends in a slash. */
  readonly may = (path: string, ...capabilities: readonly string[]): boolean => {
    if (this.#isRoot) return true;
    const whole = this.#prefix + path;
    return (capabilities.length === 0 ? ANY : capabilities).some((capability) => {
      const rules = LISTING.includes(capability) ? [this.#forListing(whole)] : this.#forAccess(whole);
      return rules.every((rule) => rule?.capabilities.includes(capability));
    });
  };

  /** Returns the next names and `folders/` that the rules name in a folder, if they grant something there. */
  readonly namesBelow = (folder: string): string[] => {
    const names = this.pathsBelow(folder).map((path) => /^[^/]*\/?/.exec(path)?.[0] ?? "");
    return [...new Set(names)].filter(Boolean);
  };

  /**
   * Returns where each granting rule leads below a folder, relative to it: to a name, or to the last folder before a
   * wildcard. That is the empty string for the folder itself.
   */
  readonly pathsBelow = (folder: string, ...capabilities: readonly string[]): string[] => {
    if (this.#isRoot) return [""];
    const paths = this.#tails(folder, capabilities).map(({ tail, rule }) => {
      const end = tail.indexOf(UNNAMED);
      if (end >= 0) return tail.slice(0, tail.lastIndexOf("/", end) + 1);
      const onlyLists = rule.capabilities.every((each) => LISTING.includes(each));
      return onlyLists && tail !== "" && !tail.endsWith("/") ? `${tail}/` : tail;
    });
    return [...new Set(paths)].sort();
  };

  /** True if the token has one of the capabilities on some path below a folder. */
  readonly mayBelow = (folder: string, ...capabilities: readonly string[]): boolean =>
    this.#isRoot || this.#tails(folder, capabilities).length > 0;

  /** True if the token has one of the capabilities on some path of a pattern such as `database/creds/{name}`. */
  readonly maySome = (pattern: string, ...capabilities: readonly string[]): boolean => {
    if (this.#isRoot || !pattern.includes("{")) return this.may(pattern, ...capabilities);
    const skipped = this.#prefix.split("/").length - 1;
    return this.#granting.some(({ segments, isGlob }) => {
      const names = pattern.split("/").map((segment, index) => {
        if (!segment.startsWith("{")) return segment;
        const named = segments[skipped + index] ?? "+";
        return named === "+" ? UNNAMED : named + (isGlob && skipped + index === segments.length - 1 ? UNNAMED : "");
      });
      return this.may(names.join("/"), ...capabilities);
    });
  };

  /** Takes from each rule one path below the folder, and keeps it unless another rule overrules it. */
  #tails(folder: string, capabilities: readonly string[]): { tail: string; rule: Rule }[] {
    const above = (this.#prefix + folder).split("/").slice(0, -1);
    return this.#granting.flatMap((rule) => {
      const rest = rule.segments.slice(above.length).map((segment) => (segment === "+" ? UNNAMED : segment));
      const tail = rest.join("/") + (rule.isGlob ? UNNAMED : "");
      const isBelow = matches(rule, this.#prefix + folder + tail);
      const granted = (capabilities.length === 0 ? ANY : capabilities).filter((each) =>
        rule.capabilities.includes(each),
      );
      return isBelow && granted.length > 0 && this.may(folder + tail, ...granted) ? [{ tail, rule }] : [];
    });
  }

  /** Rules for a listed folder are written with and without its slash. A deny applies in either form. */
  #forListing(path: string): Rule | undefined {
    const trimmed = path.replace(/\/$/, "");
    const exact = this.#exact.get(`${trimmed}/`) ?? this.#exact.get(trimmed);
    if (exact !== undefined) return exact;
    const [found, without] = [this.#best(`${trimmed}/`), this.#best(trimmed)];
    if (found === undefined || without === undefined) return found ?? without;
    return without.denies && byPriority(without, found) < 0 ? without : found;
  }

  /** A path with a final slash also needs the rule for the path without it, if there is one. */
  #forAccess(path: string): (Rule | undefined)[] {
    const winning = (each: string): Rule | undefined => this.#exact.get(each) ?? this.#best(each);
    const without = path.endsWith("/") ? winning(path.slice(0, -1)) : undefined;
    return without === undefined ? [winning(path)] : [winning(path), without];
  }

  #best(path: string): Rule | undefined {
    return this.#patterns.find((rule) => matches(rule, path));
  }
}

/** Returns each rule under its pattern as a policy writes it. */
export function rulesOf(acl: ResultantAcl): (readonly [string, RuleBody])[] {
  return [...Object.entries(acl.exact_paths), ...globsOf(acl.glob_paths)];
}

function globsOf(globs: ResultantAcl["glob_paths"]): (readonly [string, RuleBody])[] {
  return Object.entries(globs).map(([key, body]) => [/(?:^|\/)\+/.test(key) ? key : `${key}*`, body]);
}

function ruleOf(literal: string, isGlob: boolean, body: RuleBody): Rule {
  const denies = body.capabilities.includes("deny");
  // The console never asks for a wrapped response.
  const needsWrapping = (body.min_wrapping_ttl ?? body.max_wrapping_ttl) !== undefined;
  const capabilities = denies || needsWrapping ? [] : body.capabilities;
  return { literal, segments: literal.split("/"), isGlob, denies, capabilities };
}

function matches({ literal, segments, isGlob }: Rule, path: string): boolean {
  if (!segments.includes("+")) return isGlob ? path.startsWith(literal) : path === literal;
  const names = path.split("/");
  if (isGlob ? names.length < segments.length : names.length !== segments.length) return false;
  return segments.every((segment, index) => {
    const name = names[index] ?? "";
    return segment === "+" || (isGlob && index === segments.length - 1 ? name.startsWith(segment) : name === segment);
  });
}

/** Negative if `a` wins over `b`, by the criteria of `packages/policy/src/path-pattern.ts`. */
function byPriority(a: Rule, b: Rule): number {
  const pluses = ({ segments }: Rule): number => segments.filter((segment) => segment === "+").length;
  const firstWildcard = (rule: Rule): number => (pluses(rule) > 0 ? rule.literal.indexOf("+") : rule.literal.length);
  return (
    firstWildcard(b) - firstWildcard(a) ||
    Number(a.isGlob) - Number(b.isGlob) ||
    pluses(a) - pluses(b) ||
    b.literal.length - a.literal.length ||
    Number(a.literal < b.literal) - Number(a.literal > b.literal)
  );
}
