/**
 * `npm run check regexp` refuses regular expressions of the product whose time can grow faster than their input, such as
 * `/a+$/`. JavaScript's engine backtracks, so one of them on a client's text can stall a worker.
 */
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { type CallExpression, type NewExpression, parseSync, Visitor } from "oxc-parser";
import { getConsumedChars, isPotentiallyZeroLength, isZeroLength } from "regexp-ast-analysis";
import { analyse, type ParsedLiteral, type Report } from "scslre";

const LINE_FEED = 0x0a;

/** The faults of one source file, each as `file:line: text`. */
export function slowExpressions(file: string, source: string): readonly string[] {
  const faults: string[] = [];
  const report = ({ start }: { readonly start: number }, text: string): void => {
    faults.push(`${file}:${source.slice(0, start).split("\n").length}: ${text}`);
  };
  const constructed = (node: CallExpression | NewExpression): void => {
    if (node.callee.type === "Identifier" && node.callee.name === "RegExp")
      report(node, "an expression that is built at run time cannot be checked");
  };
  new Visitor({
    Literal(node) {
      if (!("regex" in node)) return;
      const { pattern, flags } = node.regex;
      const { parsed, reports } = analyse({ source: pattern, flags });
      const [fault] = [...reports.map(explanation), ...rescans(parsed)];
      if (fault !== undefined) report(node, `/${pattern}/ is not linear: ${fault}`);
    },
    NewExpression: constructed,
    CallExpression: constructed,
  }).visit(parseSync(file, source).program);
  return faults;
}

function explanation(report: Report): string {
  const run = `a run of ${JSON.stringify(report.character.pick)}`;
  switch (report.type) {
    case "Move":
      return `${report.quant.raw} scans ${run} again from each position`;
    case "Trade":
      return `${report.startQuant.raw} and ${report.endQuant.raw} try every division of ${run}`;
    case "Self":
      return `${report.quant.raw} inside ${report.parentQuant.raw} tries every division of ${run}`;
  }
}

/**
 * Finds loops that can pass over the text before them, as in `/BEGIN.*END/`: each `BEGIN` of a text without `END` starts a
 * scan to the end. scslre finds these only where one character repeats.
 */
function* rescans({ pattern, flags }: ParsedLiteral): Generator<string> {
  if (flags.sticky) return;
  for (const alternative of pattern.alternatives) {
    const [first] = alternative.elements;
    const anchored = first?.type === "Assertion" && first.kind === "start";
    const elements = alternative.elements.flatMap((element) =>
      "alternatives" in element && element.type !== "Assertion" && element.alternatives.length === 1
        ? (element.alternatives[0]?.elements ?? [])
        : [element],
    );
    for (const [at, loop] of elements.entries()) {
      if (loop.type !== "Quantifier" || loop.max !== Number.POSITIVE_INFINITY) continue;
      const { chars } = getConsumedChars(loop, flags);
      if (anchored && !(flags.multiline && chars.has(LINE_FEED))) continue;
      const before = elements.slice(0, at).filter((element) => !isPotentiallyZeroLength(element, flags));
      const repeats = before.every((element) => !getConsumedChars(element, flags).chars.isDisjointWith(chars));
      const mayFail = elements
        .slice(at + 1)
        .some((element) => isZeroLength(element, flags) || !isPotentiallyZeroLength(element, flags));
      if (before.length > 0 && repeats && mayFail)
        yield `${loop.raw} scans again from each repetition of the text before it`;
    }
  }
}

if (import.meta.main) {
  const given = process.argv.slice(2);
  const listing = ["ls-files", "--cached", "--others", "--exclude-standard", "packages/*.ts", "apps/*.ts"];
  const faults = execFileSync("git", listing, { encoding: "utf8" })
    .split("\n")
    .filter((file) => given.length === 0 || given.includes(file))
    .filter((file) => existsSync(file) && !/\.test\.ts$|\/(?:testing|gen)\//.test(file))
    .flatMap((file) => slowExpressions(file, readFileSync(file, "utf8")));
  for (const fault of faults) process.stderr.write(`${fault}\n`);
  process.exitCode = faults.length === 0 ? 0 : 1;
}
