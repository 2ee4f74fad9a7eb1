/** Parses Go's `text/template`. */
import { ownMember } from "@strongroom/runtime";
import { type Source, TemplateError } from "../errors.ts";
import type { Functions } from "../values/function.ts";
import { isBuiltin } from "./builtins.ts";
import { Lexer, type Token } from "./lexer.ts";
import type { Body, Branch, Command, Node, Operand, Pipeline, Template, Term, Variable } from "./tree.ts";

export interface ParseOptions<Context> {
  /** The functions besides Go's builtins, which they may replace. */
  readonly functions: Functions<Context>;
  /** The name in error messages (default "template"). */
  readonly name?: string | undefined;
  readonly leftDelimiter?: string | undefined;
  readonly rightDelimiter?: string | undefined;
  /** Returns the reason to refuse a function that does not exist, or `undefined` to fail only when it is called. */
  readonly unknownFunction?: (name: string) => string | undefined;
}

/** The depth of blocks, parentheses and template calls. */
export const MAX_DEPTH = 300;
const MAX_ARGUMENTS = 10_000;
const KEYWORDS: ReadonlySet<string> = new Set("if else end range with define template block break continue".split(" "));

/** Parses a template in linear time. Throws `TemplateError`. */
export function parseTemplate<Context>(text: string, options: ParseOptions<Context>): Template<Context> {
  const { functions, unknownFunction = (name) => `there is no function "${name}"` } = options;
  const source = { name: options.name ?? "template", text };
  const lexer = new Lexer(source, { left: options.leftDelimiter || "{{", right: options.rightDelimiter || "}}" });
  const refusalOf = (name: string): string | undefined =>
    ownMember(functions, name) !== undefined || isBuiltin(name) ? undefined : unknownFunction(name);
  return { source, functions, ...new Parser(source, lexer, refusalOf).parse() };
}

/** The variables that are visible at one point of a template. */
class Scope {
  readonly #slots = new Map<string, Variable[]>([["$", [0]]]);
  readonly #declared: string[] = [];
  #count = 1;
  loops = 0;

  declare(name: string): Variable {
    const slots = this.#slots.getOrInsert(name, []);
    this.#declared.push(name);
    slots.push(this.#count);
    return this.#count++;
  }

  find(name: string): Variable | undefined {
    return this.#slots.get(name)?.at(-1);
  }

  /** Runs `parse`, and then forgets the variables that it declared. */
  nested<T>(parse: () => T): T {
    const mark = this.#declared.length;
    const result = parse();
    for (const name of this.#declared.splice(mark)) this.#slots.get(name)?.pop();
    return result;
  }
}

/** The nodes of a block and the word that ended it. The rest of an `else` action is not read yet. */
interface Block {
  readonly body: Body;
  readonly end: "end" | "else" | "eof";
  readonly endAt: number;
}

class Parser {
  readonly #source: Source;
  readonly #lexer: Lexer;
  readonly #refusalOf: (name: string) => string | undefined;
  readonly #defined = new Map<string, Body>();
  readonly #ahead: Token[] = [];
  #scope = new Scope();
  #depth = 0;

  constructor(source: Source, lexer: Lexer, refusalOf: (name: string) => string | undefined) {
    this.#source = source;
    this.#lexer = lexer;
    this.#refusalOf = refusalOf;
  }

  parse(): Pick<Template, "body" | "defined"> {
    const { body, end, endAt } = this.#block();
    if (end !== "eof") throw this.#invalid(endAt, `an "${end}" has no "if", "range" or "with"`);
    return { body, defined: this.#defined };
  }

  #block(): Block {
    const body: Node[] = [];
    for (;;) {
      const token = this.#next();
      const { at } = token;
      if (token.kind === "eof") return { body, end: "eof", endAt: at };
      if (token.kind === "text") body.push({ kind: "text", at, text: token.text });
      else if (this.#take("else")) return { body, end: "else", endAt: at };
      else if (this.#take("end")) {
        this.#close("end");
        return { body, end: "end", endAt: at };
      } else if (this.#take("define")) {
        if (this.#depth > 0) throw this.#invalid(at, 'a "define" must not be inside another block');
        const name = this.#name("define");
        this.#close("define");
        this.#define("define", name, at);
      } else body.push(this.#action(at));
    }
  }

  #action(at: number): Node {
    for (const kind of ["if", "with"] as const) {
      if (this.#take(kind)) return this.#scope.nested(() => this.#condition(kind, at));
    }
    if (this.#take("range")) return this.#scope.nested(() => this.#range(at));
    for (const kind of ["break", "continue"] as const) {
      if (!this.#take(kind)) continue;
      if (this.#scope.loops === 0) throw this.#invalid(at, `a "${kind}" is outside of a "range"`);
      this.#close(kind);
      return { kind, at };
    }
    for (const word of ["template", "block"]) {
      if (!this.#take(word)) continue;
      const name = this.#name(word);
      const pipeline = word === "template" && this.#peek().kind === "close" ? undefined : this.#pipeline();
      this.#close(word);
      if (word === "block") this.#define(word, name, at);
      return { kind: "template", at, name, pipeline };
    }
    const pipeline = this.#pipeline();
    this.#close("action");
    return { kind: "action", at, pipeline };
  }

  #condition(kind: "if" | "with", at: number): Node {
    const branches: Branch[] = [];
    for (;;) {
      const pipeline = this.#pipeline();
      this.#close(kind);
      const { body, end } = this.#inner(kind, at);
      branches.push({ pipeline, body });
      if (end === "end") return { kind, at, branches, otherwise: [] };
      if (!this.#take(kind)) return { kind, at, branches, otherwise: this.#otherwise(kind, at) };
    }
  }

  #range(at: number): Node {
    const pipeline = this.#pipeline(2);
    this.#close("range");
    this.#scope.loops++;
    const { body, end } = this.#inner("range", at);
    this.#scope.loops--;
    return {
      kind: "range",
      at,
      loop: { pipeline, body },
      otherwise: end === "end" ? [] : this.#otherwise("range", at),
    };
  }

  #otherwise(word: string, at: number): Body {
    this.#close("else");
    return this.#last(word, at);
  }

  #last(word: string, at: number): Body {
    const { body, end, endAt } = this.#inner(word, at);
    if (end === "else") throw this.#invalid(endAt, 'an "else" has no "if", "range" or "with"');
    return body;
  }

  #inner(word: string, at: number): Block {
    const block = this.#deeper(at, () => this.#scope.nested(() => this.#block()));
    if (block.end === "eof") throw this.#invalid(at, `${word === "if" ? "an" : "a"} "${word}" has no "end"`);
    return block;
  }

  #define(word: string, name: string, at: number): void {
    const outer = this.#scope;
    this.#scope = new Scope();
    const body = this.#last(word, at);
    this.#scope = outer;
    const earlier = this.#defined.get(name);
    if (earlier === undefined || isBlank(earlier)) this.#defined.set(name, body);
    else if (!isBlank(body)) throw this.#invalid(at, `the template "${name}" is defined twice`);
  }

  #name(word: string): string {
    const token = this.#next();
    if (token.kind === "constant" && typeof token.value === "string") return token.value;
    throw this.#invalid(token.at, `"${word}" needs a name in quotes`);
  }

  #pipeline(maxVariables = 1): Pipeline {
    const { at } = this.#peek();
    const names: string[] = [];
    for (let token = this.#peek(); token.kind === "variable"; token = this.#peek()) {
      const after = this.#peek(1);
      if (after.kind !== "sign" || ![":=", "=", ","].includes(after.text)) break;
      names.push(token.text);
      this.#next();
      if (!this.#take(",")) break;
    }
    if (names.length > maxVariables) throw this.#invalid(at, "it declares too many variables");
    const declares = names.length > 0 && this.#take(":=");
    if (names.length > 0 && !declares && !this.#take("=")) throw this.#invalid(at, 'variables need ":=" or "="');
    const commands = [this.#command(false)];
    while (this.#take("|") && !this.#endsPipeline()) commands.push(this.#command(true));
    return {
      variables: names.map((name) => (declares ? this.#scope.declare(name) : this.#variable(name, at))),
      commands,
    };
  }

  #endsPipeline(): boolean {
    return this.#peek().kind === "close" || this.#sees(")");
  }

  #command(piped: boolean): Command {
    const command: [Operand, ...Operand[]] = [this.#operand()];
    const [{ at, term, fields }] = command;
    while (!this.#endsPipeline() && !this.#sees("|")) command.push(this.#operand());
    if (command.length > MAX_ARGUMENTS) throw this.#invalid(at, `a call has more than ${MAX_ARGUMENTS} arguments`);
    if (term.kind === "function" || fields.length > 0) return command;
    if (command.length > 1) throw this.#invalid(at, "a value is followed by another");
    if (piped) throw this.#invalid(at, "a pipe leads into a value");
    return command;
  }

  #operand(): Operand {
    const token = this.#next();
    const term = this.#term(token);
    const fields = token.kind === "field" && token.text !== "" ? [token.text] : [];
    for (let next = this.#peek(); next.kind === "field" && next.attached; next = this.#peek()) {
      if (next.text === "" || term.kind === "constant" || (term.kind === "dot" && fields.length === 0)) {
        throw this.#invalid(next.at, 'a "." is misplaced');
      }
      fields.push(next.text);
      this.#next();
    }
    return { at: token.at, term, fields };
  }

  #term(token: Token): Term {
    const { at } = token;
    if (token.kind === "constant") return { kind: "constant", value: token.value };
    if (token.kind === "field") return { kind: "dot" };
    if (token.kind === "variable") return { kind: "variable", variable: this.#variable(token.text, at) };
    if (token.kind === "word") return this.#word(token.text, at);
    if (token.kind !== "sign" || token.text !== "(") throw this.#invalid(at, "a value is missing in an action");
    const pipeline = this.#deeper(at, () => this.#pipeline());
    if (!this.#take(")")) throw this.#invalid(at, "a parenthesis is not closed");
    return { kind: "pipeline", pipeline };
  }

  #word(name: string, at: number): Term {
    if (name === "true" || name === "false") return { kind: "constant", value: name === "true" };
    if (name === "nil") return { kind: "constant", value: null };
    const refusal = KEYWORDS.has(name) ? `"${name}" must begin an action` : this.#refusalOf(name);
    if (refusal !== undefined) throw this.#invalid(at, refusal);
    return { kind: "function", name };
  }

  #variable(name: string, at: number): Variable {
    const variable = this.#scope.find(name);
    if (variable === undefined) throw this.#invalid(at, `the variable ${name} is not defined`);
    return variable;
  }

  #close(word: string): void {
    if (this.#sees(")")) throw this.#invalid(this.#peek().at, "a parenthesis is closed that was not opened");
    const token = this.#next();
    if (token.kind !== "close") throw this.#invalid(token.at, `the action must end after "${word}"`);
  }

  #deeper<T>(at: number, parse: () => T): T {
    if (++this.#depth > MAX_DEPTH) throw this.#invalid(at, `it is nested more than ${MAX_DEPTH} levels deep`);
    const result = parse();
    this.#depth--;
    return result;
  }

  #peek(distance = 0): Token {
    for (;;) {
      const token = this.#ahead[distance];
      if (token !== undefined) return token;
      this.#ahead.push(this.#lexer.next());
    }
  }

  #next(): Token {
    return this.#ahead.shift() ?? this.#lexer.next();
  }

  #sees(text: string): boolean {
    const token = this.#peek();
    return (token.kind === "word" || token.kind === "sign") && token.text === text;
  }

  #take(text: string): boolean {
    return this.#sees(text) && this.#ahead.shift() !== undefined;
  }

  #invalid(at: number, reason: string): TemplateError {
    return new TemplateError(this.#source, at, reason);
  }
}

function isBlank(body: Body): boolean {
  return body.every((node) => node.kind === "text" && node.text.trim() === "");
}
