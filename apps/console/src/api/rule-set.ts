/**
 * Finds what the console offers in the rules that the node reports for a token. The node's own evaluator matches them, and the
 * node decides each request.
 */
import {
  type Capability,
  RuleSet as Evaluator,
  type MergedRule,
  mergeRules,
  type PathRule,
} from "@strongroom/policy/rules";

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

const LISTING = ["list", "scan"];
const ANY = ["read", "list", "scan", "create", "update", "patch", "delete"];
/** Stands for a name that no rule mentions. */
const UNNAMED = "\u0001";

export class RuleSet {
  readonly #isRoot: boolean;
  readonly #prefix: string;
  readonly #evaluator: Evaluator;
  readonly #granting: readonly MergedRule[];

  /** `prefix` leads from the token's namespace to that of the paths, such as `team/`. */
  constructor(acl: ResultantAcl, prefix = "") {
    this.#isRoot = acl.root;
    this.#prefix = prefix;
    this.#evaluator = new Evaluator(
      mergeRules(rulesOf(acl).map(([pattern, body]) => [pattern, ruleOf(pattern, body)])),
    );
    this.#granting = this.#evaluator.rules.filter((rule) => rule.grantsSomething);
  }

  /** True if the token has one of the capabilities on the path, or any if none is given. A listed path ends in a slash. */
  readonly may = (path: string, ...capabilities: readonly string[]): boolean => {
    if (this.#isRoot) return true;
    return (capabilities.length === 0 ? ANY : capabilities).some((capability) => {
      const lists = LISTING.includes(capability);
      const asked = this.#prefix + (lists ? path.replace(/\/?$/, "/") : path);
      const rules = this.#evaluator.deciding(asked, lists ? "list" : "read");
      return rules.length > 0 && rules.every((rule) => grants(rule, capability));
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
      const onlyLists = ANY.every((each) => LISTING.includes(each) || !grants(rule, each));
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
    return this.#granting.some(({ pattern: { literal, glob: isGlob } }) => {
      const segments = literal.split("/");
      const names = pattern.split("/").map((segment, index) => {
        if (!segment.startsWith("{")) return segment;
        const named = segments[skipped + index] ?? "+";
        return named === "+" ? UNNAMED : named + (isGlob && skipped + index === segments.length - 1 ? UNNAMED : "");
      });
      return this.may(names.join("/"), ...capabilities);
    });
  };

  /** Takes from each rule one path below the folder, and keeps it unless another rule overrules it. */
  #tails(folder: string, capabilities: readonly string[]): { tail: string; rule: MergedRule }[] {
    const above = (this.#prefix + folder).split("/").slice(0, -1);
    return this.#granting.flatMap((rule) => {
      const segments = rule.pattern.literal.split("/");
      const rest = segments.slice(above.length).map((segment) => (segment === "+" ? UNNAMED : segment));
      const tail = rest.join("/") + (rule.pattern.glob ? UNNAMED : "");
      const isBelow = rule.matches(this.#prefix + folder + tail);
      const granted = (capabilities.length === 0 ? ANY : capabilities).filter((each) => grants(rule, each));
      return isBelow && granted.length > 0 && this.may(folder + tail, ...granted) ? [{ tail, rule }] : [];
    });
  }
}

/** Returns each rule under its pattern as a policy writes it. */
export function rulesOf(acl: ResultantAcl): (readonly [string, RuleBody])[] {
  return [...Object.entries(acl.exact_paths), ...globsOf(acl.glob_paths)];
}

function globsOf(globs: ResultantAcl["glob_paths"]): (readonly [string, RuleBody])[] {
  return Object.entries(globs).map(([key, body]) => [/(?:^|\/)\+/.test(key) ? key : `${key}*`, body]);
}

function grants(rule: MergedRule, capability: string): boolean {
  return rule.grants(capability as Capability);
}

function ruleOf(pattern: string, body: RuleBody): PathRule {
  // The console never asks for a wrapped response.
  const needsWrapping = (body.min_wrapping_ttl ?? body.max_wrapping_ttl) !== undefined;
  return {
    policy: "",
    pattern,
    at: { line: 0, column: 0 },
    template: [],
    capabilities: new Set(needsWrapping ? [] : (body.capabilities as Capability[])),
    allowedParameters: undefined,
    deniedParameters: undefined,
    requiredParameters: [],
    minWrappingTtlSeconds: 0,
    maxWrappingTtlSeconds: 0,
  };
}
