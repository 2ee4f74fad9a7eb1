/**
 * Go's regular expressions. One search takes linear time, but a large pattern on a long text, or one search for each
 * match, can still take minutes. So every operation pays for its CPU time, and one that may be long has a deadline.
 */
import { type Context, createContext, Script } from "node:vm";
import type { Budget } from "@strongroom/runtime";
import { type Matcher, RE2JS, RE2JSException } from "re2js";
import { FunctionError } from "../errors.ts";

const MAX_PATTERN_LENGTH = 4096;
const DEADLINE_MS = 2000;
const MICROSECONDS_PER_STEP = 2;
/** Work below this bound on instructions is too short to be worth the thread that watches a deadline. */
const SHORT_WORK = 100_000;

export class Pattern {
  readonly #compiled: RE2JS;
  readonly #budget: Budget;

  /** Throws `FunctionError` for a pattern that is invalid or too long. The methods throw it at the deadline. */
  constructor(source: string, budget: Budget) {
    if (source.length > MAX_PATTERN_LENGTH) {
      throw new FunctionError(`a regular expression is longer than ${MAX_PATTERN_LENGTH} characters`);
    }
    this.#budget = budget;
    try {
      const bound = source.includes("{") ? Infinity : 1000 * source.length;
      this.#compiled = this.#paid(bound, () => RE2JS.compile(source));
    } catch (error) {
      throw error instanceof RE2JSException ? new FunctionError("the regular expression is invalid") : error;
    }
  }

  test(text: string): boolean {
    return this.#paid(text.length * this.#compiled.programSize(), () => this.#compiled.matcher(text).find());
  }

  /** Returns the first `limit` matches, or all for a negative limit. */
  findAll(text: string, limit: number): string[] {
    return this.#matches(text, limit, (match) => text.slice(match.start(), match.end()));
  }

  /** Replaces each match. Unless `literal`, `$1`, `${1}` and `${name}` stand for groups, and `$$` for a dollar. */
  replaceAll(text: string, replacement: string, literal = false): string {
    const names = new Map(Object.entries(this.#compiled.namedGroups()));
    let from = 0;
    const parts = this.#matches(text, -1, (match) => {
      const before = text.slice(from, match.start());
      from = match.end();
      this.#budget.spend(0, replacement.length);
      if (literal) return before + replacement;
      const expanded = replacement.replace(/\$(?:\$|(\w+)|\{(\w+)\})/g, (_all, bare?: string, braced?: string) => {
        const name = bare ?? braced;
        if (name === undefined) return "$";
        const group = /^(?:0|[1-9]\d*)$/.test(name) ? Number(name) : names.get(name);
        const value = group === undefined || group > this.#compiled.groupCount() ? "" : (match.group(group) ?? "");
        this.#budget.spend(0, value.length);
        return value;
      });
      return before + expanded;
    });
    return parts.join("") + text.slice(from);
  }

  /** Returns the parts between the matches: at most `limit`, or all for a negative limit. */
  split(text: string, limit: number): string[] {
    if (limit === 0) return [];
    const parts: string[] = [];
    let from = 0;
    let last = -1;
    for (const [start, end] of this.#matches(text, limit, (match) => [match.start(), match.end()] as const)) {
      if (parts.length === limit - 1) break;
      if (end > 0) parts.push(text.slice(from, start));
      [last, from] = [start, end];
    }
    return last === text.length && text !== "" ? parts : [...parts, text.slice(from)];
  }

  #matches<T>(text: string, limit: number, take: (match: Matcher) => T): T[] {
    return this.#paid(text.length ** 2 * this.#compiled.programSize(), () => {
      const matcher = this.#compiled.matcher(text);
      const taken: T[] = [];
      for (let end = -1; taken.length !== limit && matcher.find(); end = matcher.end()) {
        this.#budget.spend(1);
        // Go ignores an empty match that touches the previous match.
        if (matcher.end() > end) taken.push(take(matcher));
      }
      return taken;
    });
  }

  #paid<T>(instructions: number, work: () => T): T {
    const before = process.threadCpuUsage();
    try {
      return instructions <= SHORT_WORK ? work() : withDeadline(work);
    } finally {
      const { user, system } = process.threadCpuUsage(before);
      this.#budget.spend(Math.ceil((user + system) / MICROSECONDS_PER_STEP));
    }
  }
}

let runner: { readonly script: Script; readonly context: Context } | undefined;

/** A script with a timeout is the only way in which Node interrupts synchronous code. */
function withDeadline<T>(work: () => T): T {
  runner ??= { script: new Script("work()"), context: createContext() };
  runner.context["work"] = work;
  try {
    return runner.script.runInContext(runner.context, { timeout: DEADLINE_MS }) as T;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
    throw new FunctionError(`a regular expression takes more than ${DEADLINE_MS / 1000} seconds`);
  } finally {
    runner.context["work"] = undefined;
  }
}
