/** Sprig's functions with regular expressions. */
import type { Budget } from "@strongroom/runtime";
import type { Pattern } from "../helpers/pattern.ts";
import { type Functions, fn } from "../values/function.ts";
import type { Value } from "../values/value.ts";

/** Compiles a pattern and uses it. The caller decides whether the library loads at the start or with the first use. */
export type WithPattern = (source: string, budget: Budget, use: (pattern: Pattern) => Value) => Value | Promise<Value>;

export function patternFunctions(withPattern: WithPattern): Functions {
  const limited = (use: (pattern: Pattern, text: string, limit: number) => Value) =>
    fn(["string", "string", "int"], ({ budget }, source, text, limit) =>
      withPattern(source, budget, (pattern) => use(pattern, text, Number(limit))),
    );
  const replacing = (literal: boolean) =>
    fn(["string", "string", "string"], ({ budget }, source, text, replacement) =>
      withPattern(source, budget, (pattern) => pattern.replaceAll(text, replacement, literal)),
    );
  return {
    regexMatch: fn(["string", "string"], ({ budget }, source, text) =>
      withPattern(source, budget, (pattern) => pattern.test(text)),
    ),
    regexFind: fn(["string", "string"], ({ budget }, source, text) =>
      withPattern(source, budget, (pattern) => pattern.findAll(text, 1)[0] ?? ""),
    ),
    regexFindAll: limited((pattern, text, limit) => pattern.findAll(text, limit)),
    regexSplit: limited((pattern, text, limit) => pattern.split(text, limit)),
    regexReplaceAll: replacing(false),
    regexReplaceAllLiteral: replacing(true),
  };
}
