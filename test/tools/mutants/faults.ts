/**
 * The faults that a draw chooses from, and the probes that report which of them a test reaches. Faults lie in the bodies
 * of functions. Assertions have none: a correct program passes them, so no test can miss one.
 */

import { type Expression, type Node, parseSync, Visitor } from "oxc-parser";

interface Range {
  readonly start: number;
  readonly end: number;
}

export interface Fault extends Range {
  /** Relative to the repository's root. */
  readonly file: string;
  /** The number of its probe in the file, from 1. */
  readonly probe: number;
  readonly line: number;
  readonly column: number;
  readonly kind: "token" | "condition" | "guard" | "statement";
  /** The text that replaces the range. */
  readonly replace: string;
  /** The change, for a report. */
  readonly change: string;
  /** The code whose execution reaches the fault. A guard is reached only when it applies. */
  readonly reach: Range;
}

const WRONG_OPERATORS: Readonly<Record<string, string>> = {
  "===": "!==",
  "!==": "===",
  "<": "<=",
  "<=": "<",
  ">": ">=",
  ">=": ">",
  "&&": "||",
  "||": "&&",
  "+": "-",
  "-": "+",
};

const EXITS = new Set(["ThrowStatement", "ReturnStatement", "BreakStatement", "ContinueStatement"]);

/** Returns `FILE:LINE:COLUMN`, which `--only` takes. */
export function nameOf({ file, line, column }: Fault): string {
  return `${file}:${line}:${column}`;
}

export function faultsOf(file: string, source: string): readonly Fault[] {
  return analyse(file, source).faults;
}

/** Returns the source as its author would have written it with the fault. */
export function withFault(source: string, { start, end, replace }: Fault): string {
  return source.slice(0, start) + replace + source.slice(end);
}

/**
 * Returns the source with all its probes, and with the faults whose probes are `active`. Lines keep their numbers. The
 * result needs `probes.ts`. The probes at the starts of the functions are -1, -2 and so on, in the order of their bodies.
 * Without `active` there are only those.
 */
export function instrument(file: string, source: string, active?: readonly number[]): string {
  const { faults, bodies, firstStatement } = analyse(file, source);
  const probe = (number: number): string => `__probes.seen[${number + bodies.length}] || __probes.hit(${number})`;
  const wraps = bodies
    .toSorted((a, b) => a.start - b.start)
    .map(({ type, start, end }, index) =>
      type === "BlockStatement"
        ? { start: start + 1, end: end - 1, before: `${probe(-1 - index)};`, after: "" }
        : { start, end, before: `(${probe(-1 - index)}, `, after: ")" },
    );
  const tokens: Fault[] = [];
  for (const fault of active ? faults : []) {
    const isActive = active?.includes(fault.probe);
    const { start, end } = fault.reach;
    if (fault.kind === "guard" || fault.kind === "statement") {
      wraps.push({ start, end, before: `{${probe(fault.probe)}; ${isActive ? "if (false) " : ""}`, after: "}" });
    } else {
      const not = isActive && fault.kind === "condition" ? "!" : "";
      wraps.push({ start, end, before: `(${probe(fault.probe)}, ${not}(`, after: "))" });
      if (isActive && fault.kind === "token") tokens.push(fault);
    }
  }
  const header = `const __probes = globalThis.strongroomProbes(${JSON.stringify(file)}, ${bodies.length}, ${faults.length});`;
  const outerFirst = wraps.sort((a, b) => a.start - b.start || b.end - a.end);
  // The sort is stable, so at one position wraps close, then wraps open, then a token follows.
  const edits = [
    { start: firstStatement, end: firstStatement, replace: header },
    ...outerFirst.toReversed().map(({ end, after }) => ({ start: end, end, replace: after })),
    ...outerFirst.map(({ start, before }) => ({ start, end: start, replace: before })),
    ...tokens,
  ].sort((a, b) => a.start - b.start);
  const edited = edits.map(({ start, replace }, index) => source.slice(edits[index - 1]?.end ?? 0, start) + replace);
  return `${edited.join("")}${source.slice(edits.at(-1)?.end)};__probes.loaded();`;
}

function analyse(file: string, source: string): { faults: Fault[]; bodies: Node[]; firstStatement: number } {
  const { program, comments } = parseSync(file, source);
  const faults: Fault[] = [];
  const bodies: Node[] = [];
  const assertions: Range[] = [];
  const placeOf = placesIn(source);
  const text = ({ start, end }: Range): string => source.slice(start, end);
  const add = (at: number, fault: Pick<Fault, "kind" | "start" | "end" | "replace" | "change" | "reach">): void => {
    if (!bodies.some((body) => contains(body, at)) || assertions.some((call) => contains(call, at))) return;
    const reach = { start: fault.reach.start, end: fault.reach.end };
    faults.push({ ...fault, ...placeOf(at), reach, file, probe: faults.length + 1 });
  };
  const token = (start: number, old: string, replace: string, reach: Range, whole: Range): void => {
    const end = start + old.length;
    const changed = source.slice(whole.start, start) + replace + source.slice(end, whole.end);
    add(start, { kind: "token", start, end, replace, reach, change: `${brief(text(whole))}  ->  ${brief(changed)}` });
  };
  const remove = (kind: "guard" | "statement", whole: Range, { start, end }: Range): void => {
    add(whole.start, {
      kind,
      start,
      end,
      replace: "{}",
      reach: { start, end },
      change: `removed: ${brief(text(whole))}`,
    });
  };
  const operator = (node: Range & { left: Node; operator: string; right: Node }, reach: Range): void => {
    const wrong = WRONG_OPERATORS[node.operator];
    if (wrong === undefined) return;
    let at = source.indexOf(node.operator, node.left.end);
    while (comments.some((comment) => contains(comment, at))) at = source.indexOf(node.operator, at + 1);
    token(at, node.operator, wrong, reach, node);
  };
  const condition = (test: Expression): void => {
    if ("operator" in test && test.operator in WRONG_OPERATORS) return;
    const replace = test.type === "UnaryExpression" && test.operator === "!" ? text(test.argument) : `!(${text(test)})`;
    const change = `${brief(text(test))}  ->  ${brief(replace)}`;
    add(test.start, { kind: "condition", start: test.start, end: test.end, replace, reach: test, change });
  };
  const enter = ({ body }: { body: Node | null }): void => {
    if (body !== null) bodies.push(body);
  };
  new Visitor({
    FunctionDeclaration: enter,
    FunctionExpression: enter,
    ArrowFunctionExpression: enter,
    BinaryExpression: (node) => operator(node, node),
    LogicalExpression(node) {
      // Parentheses around more than the first operand would group the changed expression unlike its text.
      let first = node.left;
      while (first.type === "LogicalExpression") first = first.left;
      operator(node, first);
    },
    ConditionalExpression: ({ test }) => condition(test),
    IfStatement(node) {
      condition(node.test);
      const last = node.consequent.type === "BlockStatement" ? node.consequent.body.at(-1) : node.consequent;
      if (node.alternate === null && EXITS.has(last?.type ?? "")) remove("guard", node, node.consequent);
    },
    ReturnStatement(node) {
      const { argument } = node;
      if (argument?.type !== "Literal" || typeof argument.value !== "boolean") return;
      token(argument.start, String(argument.value), String(!argument.value), argument, node);
    },
    ExpressionStatement(node) {
      const callee = node.expression.type === "CallExpression" ? text(node.expression.callee) : "";
      if (callee === "assert" || callee.startsWith("assert.")) assertions.push(node);
      else if (callee !== "super") remove("statement", node, node);
    },
  }).visit(program);
  return { faults, bodies, firstStatement: program.body[0]?.start ?? 0 };
}

function contains({ start, end }: Range, position: number): boolean {
  return start <= position && position < end;
}

function placesIn(source: string): (position: number) => { line: number; column: number } {
  const starts = [0, ...Array.from(source.matchAll(/\n/g), ({ index }) => index + 1)];
  return (position) => {
    const index = starts.findLastIndex((start) => start <= position);
    return { line: index + 1, column: position - (starts[index] ?? 0) + 1 };
  };
}

function brief(code: string): string {
  const line = code.replaceAll(/\s+/g, " ");
  return line.length > 140 ? `${line.slice(0, 139)}…` : line;
}
