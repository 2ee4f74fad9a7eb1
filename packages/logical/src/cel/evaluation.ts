/**
 * Evaluates a syntax tree so that it can pause before each node. The library cannot pause, so it gets one node at a
 * time, with the values of the operands as variables. Programs cannot spell their names, which have an `@`.
 */
import type { CelEnv, CelInput, CelResult, CelValue, parse } from "@bufbuild/cel";
import { celError, celList, celMap, celType, isCelError, isCelList, isCelMap, plan } from "@bufbuild/cel";
import { present } from "@strongroom/runtime";
import { payForValue } from "./cost.ts";
import type { Meter } from "./meter.ts";

type Expr = NonNullable<ReturnType<typeof parse>["expr"]>;
type Loop = Extract<Expr["exprKind"], { case: "comprehensionExpr" }>["value"];
export type Bindings = Record<string, CelInput | CelResult | undefined>;
/** Yields whenever the meter's slice is spent. */
export type Evaluation = (bindings: Bindings) => Generator<void, CelResult>;

const MESSAGE_STEPS = 4;
/** Looking up a name handles this many of its characters in the time of a step. */
const NAME_CHARACTERS = 32;

/** Takes `tree` apart, so the caller cannot use it again. */
export function evaluationOf(tree: Expr | undefined, environment: CelEnv, meter: Meter): Evaluation {
  const expr = present(tree, "the parser omits no operand");
  const { case: kind, value: node } = expr.exprKind;
  if (kind === "comprehensionExpr") return loopOf(node, (part) => evaluationOf(part, environment, meter), meter);
  const operator = kind === "callExpr" ? node.function : "";
  const isMessage = kind === "structExpr" && node.messageName !== "";
  const steps = isMessage
    ? 1 + MESSAGE_STEPS
    : nameSteps(expr) || 1 + nameSteps(kind === "callExpr" ? node.target : undefined);
  const operands = operandsOf(expr).flatMap((operand, index) => {
    if (operand === undefined) return [];
    const evaluate = evaluationOf(operand, environment, meter);
    operand.exprKind = { case: "identExpr", value: { $typeName: "cel.expr.Expr.Ident", name: `.@${index}` } };
    return { name: `@${index}`, evaluate };
  });
  const apply = plan(environment, expr);
  return function* (bindings) {
    const values: CelResult[] = [];
    for (const { evaluate } of operands)
      values.push(skips(operator, values) ? (values.at(-1) ?? null) : yield* evaluate(bindings));
    if (meter.isSliceSpent) yield;
    // A key that is no string is compared with every key of a map, and a message copies the values of its fields.
    meter.spend(steps + (operator === "_[_]" && isCelMap(values[0]) ? values[0].size / 8 : 0));
    if (isMessage) for (const value of values) payForValue(meter, value);
    for (const [index, { name }] of operands.entries()) bindings[name] = values[index];
    const result = apply(bindings as Record<string, CelInput>);
    return (isMessage || operator === "decode_json") && !isCelError(result) ? unpacked(result) : result;
  };
}

/** Converts JSON once. The library would copy a whole object at each access to it, which no step pays for. */
export function unpacked(json: CelInput): CelValue {
  const value = celList([json]).get(0) ?? null;
  if (isCelMap(value)) return celMap(new Map(Array.from(value, ([key, member]) => [key, unpacked(member)])));
  return isCelList(value) ? celList(Array.from(value, unpacked)) : value;
}

function loopOf(loop: Loop, compile: (part: Expr | undefined) => Evaluation, meter: Meter): Evaluation {
  const [range, initial, result] = [compile(loop.iterRange), compile(loop.accuInit), compile(loop.result)];
  const [condition, step] = [compile(loop.loopCondition), compile(loop.loopStep)];
  const { accuVar, iterVar } = loop;
  return function* (bindings) {
    const items = yield* range(bindings);
    if (isCelError(items)) return items;
    if (!isCelList(items) && !isCelMap(items))
      return celError(`a loop needs a list or a map, not ${celType(items).name}`);
    meter.spend(items.size);
    const shadowed = [bindings[accuVar], bindings[iterVar]];
    bindings[accuVar] = yield* initial(bindings);
    for (const item of isCelMap(items) ? items.keys() : items) {
      bindings[iterVar] = item;
      if ((yield* condition(bindings)) !== true) break;
      bindings[accuVar] = yield* step(bindings);
    }
    const value = yield* result(bindings);
    [bindings[accuVar], bindings[iterVar]] = shadowed;
    return value;
  };
}

/** A name before a dot stays in its node, because it may be a package, as in `strings.quote(a)`. */
function operandsOf({ exprKind: { case: kind, value: node } }: Expr): readonly (Expr | undefined)[] {
  if (kind === "selectExpr") return nameSteps(node.operand) > 0 ? [] : [node.operand];
  if (kind === "callExpr") return nameSteps(node.target) > 0 ? node.args : [node.target, ...node.args];
  if (kind !== "structExpr") return kind === "listExpr" ? node.elements : [];
  return node.entries.flatMap(({ keyKind, value }) => (keyKind.case === "mapKey" ? [keyKind.value, value] : [value]));
}

/** True if the next operand cannot change the result, given the values of those before it. */
function skips(operator: string, values: readonly CelResult[]): boolean {
  if (operator === "_?_:_") return values.length > 0 && values[0] !== (values.length === 1);
  if (operator === "_&&_" || operator === "_||_") return values.at(-1) === (operator === "_||_");
  return isCelError(values.at(-1));
}

/** The library looks up each prefix of `a.b.c` as a name of its own. Returns 0 for an expression that is no name. */
function nameSteps(expr: Expr | undefined): number {
  let [prefixes, characters] = [1, 0];
  let part = expr?.exprKind;
  for (; part?.case === "selectExpr"; part = part.value.operand?.exprKind)
    characters += prefixes++ * (part.value.field.length + 1);
  if (part?.case !== "identExpr") return 0;
  return prefixes + Math.floor((characters + prefixes * part.value.name.length) / NAME_CHARACTERS);
}
