/**
 * Runs a parsed template. The interpreter is a generator that yields the promises of its functions, so that one
 * implementation serves callers that must not wait and those whose functions read secrets.
 */
import { assert, Budget, type BudgetLimits, ownMember, unreachable } from "@strongroom/runtime";
import { FunctionError, TemplateError } from "../errors.ts";
import { print } from "../format/print.ts";
import { type Call, checkArguments, Inclusion, StructWithMethods, type TemplateFunction } from "../values/function.ts";
import { isList, isTrue, JsonNumber, StringMap, Struct, sortedEntries, typeName, type Value } from "../values/value.ts";
import { BUILTINS, NO_VALUE } from "./builtins.ts";
import { MissingKey } from "./missing-key.ts";
import { MAX_DEPTH } from "./parser.ts";
import type { Body, Command, Node, Operand, Pipeline, Template } from "./tree.ts";

export interface RenderOptions<Context> {
  /** The functions receive this as `call.context`. */
  readonly context: Context;
  /** Go's option `missingkey` (default "default"). With "testable", which Go lacks, only a test may use a missing key. */
  readonly missingKey?: "default" | "zero" | "error" | "testable" | undefined;
  /** The bytes count every value that is passed or produced, and the output (default 2,000,000 steps, 64 MiB). */
  readonly limits?: BudgetLimits | undefined;
  /** A budget that several renderings share, in place of `limits`. */
  readonly budget?: Budget | undefined;
}

const LIMITS: BudgetLimits = { steps: 2_000_000, bytes: 64 * 1024 * 1024 };
/** The memory of one member of a list or a map. */
const MEMBER_BYTES = 8;

/** Renders a template whose functions return no promise. Throws `TemplateError`; other errors of functions pass through. */
export function renderText<Context>(template: Template<Context>, data: Value, options: RenderOptions<Context>): string {
  const step = new Interpreter(template, options).run(data).next();
  assert(step.done === true, "a function that returns a promise needs renderAsync");
  return step.value;
}

/** Renders a template, and waits for its functions one at a time. Fails as `renderText` does. */
export async function renderAsync<Context>(
  template: Template<Context>,
  data: Value,
  options: RenderOptions<Context>,
): Promise<string> {
  const run = new Interpreter(template, options).run(data);
  let step = run.next();
  while (step.done !== true) {
    step = await step.value.then(
      (value) => run.next(value),
      (error: unknown) => run.throw(error),
    );
  }
  return step.value;
}

type Work<T> = Generator<Promise<Value>, T, Value>;
/** `undefined` is a missing value. Unlike nil, it has fields, which are missing too. */
type Found = Value | MissingKey | undefined;
type Argument = Value | MissingKey;
type Jump = "break" | "continue" | undefined;

interface Frame {
  readonly dot: Found;
  readonly variables: Found[];
  readonly output: string[];
}

class Interpreter<Context> {
  readonly #template: Template<Context>;
  readonly #missingKey: RenderOptions<Context>["missingKey"];
  readonly #budget: Budget;
  readonly #call: Call<Context>;
  /** The offset of the action or operand that is running. */
  #at = 0;
  #depth = 0;

  constructor(template: Template<Context>, { context, missingKey, limits = LIMITS, budget }: RenderOptions<Context>) {
    this.#template = template;
    this.#missingKey = missingKey;
    // A function that ignores its own failures does not catch this type.
    this.#budget = budget ?? new Budget(limits, (reason) => this.#invalid(reason));
    this.#call = { budget: this.#budget, context };
  }

  *run(data: Value): Work<string> {
    const output: string[] = [];
    const dot = data ?? undefined;
    try {
      yield* this.#body(this.#template.body, { dot, variables: [dot], output });
    } catch (error) {
      throw error instanceof FunctionError ? this.#invalid(error.message) : error;
    }
    return output.join("");
  }

  *#body(body: Body, frame: Frame): Work<Jump> {
    this.#descend();
    let jump: Jump;
    for (const node of body) {
      this.#at = node.at;
      this.#budget.spend(1);
      jump = yield* this.#node(node, frame);
      if (jump !== undefined) break;
    }
    this.#depth--;
    return jump;
  }

  *#node(node: Node, frame: Frame): Work<Jump> {
    switch (node.kind) {
      case "text":
        this.#write(node.text, frame);
        return undefined;
      case "action": {
        const value = yield* this.#pipeline(node.pipeline, frame);
        if (node.pipeline.variables.length > 0) return undefined;
        this.#write(value === undefined ? NO_VALUE : print(this.#used(value), this.#budget), frame);
        return undefined;
      }
      case "if":
      case "with":
        for (const { pipeline, body } of node.branches) {
          const dot = yield* this.#pipeline(pipeline, frame);
          if (isTrue(tested(dot))) return yield* this.#body(body, node.kind === "with" ? { ...frame, dot } : frame);
        }
        return yield* this.#body(node.otherwise, frame);
      case "range":
        return yield* this.#range(node, frame);
      case "template": {
        const dot = node.pipeline === undefined ? undefined : yield* this.#pipeline(node.pipeline, frame);
        const body = this.#template.defined.get(node.name);
        if (body === undefined) throw this.#invalid(`the template "${node.name}" is not defined`);
        return yield* this.#body(body, { dot, variables: [dot], output: frame.output });
      }
      case "break":
      case "continue":
        return node.kind;
      default:
        return unreachable(node);
    }
  }

  *#range({ loop, otherwise }: Node & { kind: "range" }, frame: Frame): Work<Jump> {
    const found = yield* this.#pipeline(loop.pipeline, frame);
    // A range with `else` tests its value.
    const value = found instanceof MissingKey && otherwise.length > 0 ? undefined : this.#used(found);
    const [item, key] = loop.pipeline.variables.toReversed();
    if (typeof value === "bigint" && key !== undefined) throw this.#invalid("a range over a number has one variable");
    let empty = true;
    for (const [position, dot] of this.#membersOf(value)) {
      empty = false;
      this.#budget.spend(1);
      if (item !== undefined) frame.variables[item] = dot;
      if (key !== undefined) frame.variables[key] = position;
      if ((yield* this.#body(loop.body, { ...frame, dot })) === "break") break;
    }
    return empty ? yield* this.#body(otherwise, frame) : undefined;
  }

  *#membersOf(value: Value | undefined): Generator<readonly [Value, Value]> {
    if (value instanceof Map) {
      this.#budget.spend(value.size);
      yield* sortedEntries(value);
    } else if (isList(value)) {
      for (const [i, item] of value.entries()) yield [BigInt(i), item];
    } else if (value instanceof Uint8Array) {
      for (const [i, byte] of value.entries()) yield [BigInt(i), BigInt(byte)];
    } else if (typeof value === "bigint") {
      for (let i = 0n; i < value; i++) yield [i, i];
    } else if (value !== undefined) throw this.#invalid(`it cannot range over a value of type ${typeName(value)}`);
  }

  *#pipeline({ variables, commands }: Pipeline, frame: Frame): Work<Exclude<Found, null>> {
    let piped: Argument[] = [];
    for (const command of commands) piped = [(yield* this.#command(command, piped, frame)) ?? null];
    const value = piped[0] ?? undefined;
    for (const variable of variables) frame.variables[variable] = value;
    return value;
  }

  /** `piped` holds the value of the previous command, if there is one. */
  *#command(command: Command, piped: readonly Argument[], frame: Frame): Work<Found> {
    const [{ at, term, fields }, ...operands] = command;
    this.#at = at;
    let value: Found;
    if (term.kind === "constant") value = term.value;
    else if (term.kind === "dot") value = frame.dot;
    else if (term.kind === "variable") value = frame.variables[term.variable];
    else if (term.kind === "pipeline") {
      this.#descend();
      value = yield* this.#pipeline(term.pipeline, frame);
      this.#depth--;
    } else if (fields.length > 0) value = yield* this.#function(term.name, { at, operands: [], piped: [], frame });
    else value = yield* this.#function(term.name, { at, operands, piped, frame });
    for (const [i, name] of fields.entries()) {
      this.#at = at;
      this.#budget.spend(1);
      const site = i === fields.length - 1 ? { at, operands, piped, frame } : { at, operands: [], piped: [], frame };
      const method = value instanceof StructWithMethods ? ownMember(value.methods(), name) : undefined;
      if (method !== undefined) value = yield* this.#invoke(name, method, site);
      else if (value !== undefined && site.operands.length + site.piped.length > 0) {
        throw this.#invalid(`.${name} is not a method and takes no arguments`);
      } else value = this.#field(value, name);
    }
    const sized = value instanceof JsonNumber ? value.text : value;
    this.#budget.spend(1, typeof sized === "string" || sized instanceof Uint8Array ? sized.length : 0);
    return value;
  }

  #field(value: Found, name: string): Found {
    if (value instanceof MissingKey) return value;
    if (value instanceof Struct) {
      if (value.fields.has(name)) return value.fields.get(name);
      const names = [
        ...value.fields.keys(),
        ...(value instanceof StructWithMethods ? Object.keys(value.methods()) : []),
      ];
      throw this.#invalid(`there is no .${name}; use .${names.join(" or .")}`);
    }
    if (value !== undefined && !(value instanceof Map)) {
      const subject = value === null ? "a missing or null value" : `a value of type ${typeName(value)}`;
      throw this.#invalid(`${subject} has no .${name}`);
    }
    if (value?.has(name)) return value.get(name);
    if (this.#missingKey === "error") throw this.#invalid(`the map has no key "${name}"`);
    if (this.#missingKey === "testable") return new MissingKey(value ?? null, name);
    if (value === undefined || this.#missingKey !== "zero") return undefined;
    return value instanceof StringMap ? "" : null;
  }

  *#function(name: string, site: CallSite): Work<Found> {
    const definition = ownMember(this.#template.functions, name) ?? ownMember(BUILTINS, name);
    if (definition !== undefined) return yield* this.#invoke(name, definition, site);
    if (name !== "and" && name !== "or") throw this.#invalid(`there is no function "${name}"`);
    if (site.operands.length + site.piped.length === 0) throw this.#invalid(`"${name}" needs an argument`);
    let value: Found;
    for (const operand of site.operands) {
      value = yield* this.#command([operand], [], site.frame);
      if (isTrue(tested(value)) === (name === "or")) return value;
    }
    return site.piped.length > 0 ? site.piped[0] : value;
  }

  *#invoke(
    name: string,
    definition: TemplateFunction<Context>,
    { at, operands, piped, frame }: CallSite,
  ): Work<Argument> {
    const given: Argument[] = [];
    for (const operand of operands) given.push((yield* this.#command([operand], [], frame)) ?? null);
    this.#at = at;
    const values = [...given, ...piped].map((each) => (definition.isTest ? tested(each) : this.#used(each)));
    const args = checkArguments(name, definition, values);
    const missing = definition === BUILTINS["index"] ? this.#missingAt(args, operands) : undefined;
    if (missing !== undefined) return missing;
    // These two take constant time and return nothing new, so a loop may use them on a long list.
    const free = definition === BUILTINS["index"] || definition === BUILTINS["len"];
    if (!free) for (const arg of args) this.#budget.spend(0, sizeOf(arg));
    try {
      const result = definition.run(this.#call, args);
      if (result instanceof Inclusion) return yield* this.#include(result);
      const value = result instanceof Promise ? yield result : result;
      if (!free && !args.includes(value)) this.#budget.spend(0, MEMBER_BYTES * sizeOf(value));
      // `coalesce` has found no value.
      return value ?? given.find((each) => each instanceof MissingKey) ?? null;
    } catch (error) {
      throw error instanceof FunctionError ? this.#invalid(`${name}: ${error.message}`) : error;
    }
  }

  /** Returns the key that `index` would not find in a map, if that matters. */
  #missingAt([start = null, ...keys]: readonly Value[], operands: readonly Operand[]): MissingKey | undefined {
    let map: Value = start;
    for (const [i, key] of this.#missingKey === "testable" ? keys.entries() : []) {
      if (isList(map) && typeof key === "bigint") map = map[Number(key)] ?? null;
      else if (!(map instanceof Map) || typeof key !== "string") return undefined;
      else if (map.has(key)) map = map.get(key) ?? null;
      else return new MissingKey(map, operands[i + 1]?.term.kind === "constant" ? key : undefined);
    }
    return undefined;
  }

  /** Throws for a missing key. */
  #used<T>(value: T | MissingKey): T {
    if (value instanceof MissingKey) throw this.#invalid(value.reason);
    return value;
  }

  *#include({ name, data }: Inclusion): Work<string> {
    const body = this.#template.defined.get(name);
    if (body === undefined) throw new FunctionError("no template of that name is defined");
    const output: string[] = [];
    const dot = data ?? undefined;
    this.#descend();
    yield* this.#body(body, { dot, variables: [dot], output });
    this.#depth--;
    return output.join("");
  }

  #write(text: string, { output }: Frame): void {
    this.#budget.spend(0, text.length);
    output.push(text);
  }

  #descend(): void {
    if (this.#depth++ > MAX_DEPTH) throw this.#invalid(`it is nested more than ${MAX_DEPTH} levels deep`);
  }

  #invalid(reason: string): TemplateError {
    return new TemplateError(this.#template.source, this.#at, reason);
  }
}

interface CallSite {
  readonly at: number;
  readonly operands: readonly Operand[];
  readonly piped: readonly Argument[];
  readonly frame: Frame;
}

function tested<T>(value: T | MissingKey): T | Value {
  return value instanceof MissingKey ? value.zero : value;
}

function sizeOf(value: Value): number {
  return isList(value) ? value.length : value instanceof Map ? value.size : 0;
}
