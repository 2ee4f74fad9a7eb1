/** Compiles and runs the `cel_program` of a role: named variables, and an expression that decides. */

import { type CelEnv, type CelInput, celEnv, isCelError, parse, plan } from "@bufbuild/cel";
import { strings } from "@bufbuild/cel/ext";
import { create, createFileRegistry, fromJson, type JsonValue } from "@bufbuild/protobuf";
import { isReflectMessage } from "@bufbuild/protobuf/reflect";
import {
  type DescriptorProto,
  type EnumDescriptorProto,
  FileDescriptorSetSchema,
  file_google_protobuf_timestamp as timestampFile,
  timestampFromMs,
  ValueSchema,
} from "@bufbuild/protobuf/wkt";
import { asError, LogicalError } from "@strongroom/runtime";
import type { Internal } from "../grant.ts";
import { FUNCTIONS } from "./functions.ts";
import { instrument, Meter } from "./meter.ts";

interface DialectOptions {
  /** The messages and enumerations by protobuf package, each after those that it uses. */
  readonly packages: Readonly<Record<string, { messageType: DescriptorProto[]; enumType?: EnumDescriptorProto[] }>>;
  /** The full name of the message that grants a request. Programs may omit its package from all names. */
  readonly result: string;
}

type Bindings = Record<string, CelInput>;
type Expression = (bindings: Bindings) => CelInput;

const MAX_LENGTH = 16 * 1024;

/** The language of one kind of role. `Result` is the shape of the message that grants a request. */
export class CelDialect<Result> {
  readonly #meter = new Meter();
  readonly #environment: CelEnv;
  readonly #result: string;
  /** By the cached row that contains the source. */
  readonly #compiled = new WeakMap<Internal, Expression>();

  constructor({ packages, result }: DialectOptions) {
    const files = Object.entries(packages).map(([name, types]) => ({
      name: `${name}.proto`,
      package: name,
      syntax: "proto3",
      ...types,
    }));
    const registry = createFileRegistry(create(FileDescriptorSetSchema, { file: [timestampFile.proto, ...files] }));
    this.#environment = celEnv({
      registry,
      namespace: result.slice(0, result.lastIndexOf(".")),
      funcs: this.#meter.functions(celEnv({ funcs: [...strings, ...FUNCTIONS] }).funcs),
    });
    this.#result = result;
  }

  /** Checks a program before it is stored. Throws `LogicalError` for an invalid program. */
  check(source: Internal): void {
    this.#programOf(source);
  }

  /**
   * Runs a program with `now` and the JSON values of `input`. Returns the converted result, or the program's reason for
   * refusing, which may be empty. Throws `LogicalError`, also for the errors of `convert`.
   */
  run<T>(
    source: Internal,
    input: Readonly<Record<string, unknown>>,
    nowMs: number,
    convert: (result: Result) => T,
  ): T | string {
    const program = this.#programOf(source);
    return explained("error executing cel program", () => {
      const bindings: Bindings = { now: timestampFromMs(Math.floor(nowMs)) };
      for (const [name, value] of Object.entries(input)) bindings[name] = fromJson(ValueSchema, value as JsonValue);
      const result = this.#meter.run(() => program(bindings));
      if (typeof result === "string" || result === false) return result || "";
      if (isReflectMessage(result) && result.desc.typeName === this.#result) return convert(result.message as Result);
      throw new TypeError(`the result must be a ${this.#result}, a string or false`);
    });
  }

  #programOf(source: Internal): Expression {
    const program = this.#compiled.get(source) ?? explained("invalid cel_program", () => this.#compile(source));
    this.#compiled.set(source, program);
    return program;
  }

  #compile(source: Internal): Expression {
    if (JSON.stringify(source).length > MAX_LENGTH) throw new RangeError(`it is longer than ${MAX_LENGTH} characters`);
    const declared: unknown = source["variables"] ?? [];
    if (!Array.isArray(declared)) throw new TypeError("variables must be a list");
    const variables = declared.map((variable: Internal | null) => {
      const { name, expression } = variable ?? {};
      if (typeof name !== "string" || !/^[A-Za-z]\w*$/.test(name)) throw new TypeError("a variable has no valid name");
      return { name, evaluate: this.#compileExpression(expression) };
    });
    const decide = this.#compileExpression(source["expression"]);
    return (bindings) => {
      for (const { name, evaluate } of variables) bindings[name] = evaluate(bindings);
      return decide(bindings);
    };
  }

  #compileExpression(source: unknown): Expression {
    if (typeof source !== "string" || source === "") throw new TypeError("an expression is missing");
    const parsed = parse(source);
    instrument(parsed.expr);
    const evaluate = plan(this.#environment, parsed);
    return (bindings) => {
      const result = evaluate(bindings);
      if (isCelError(result)) throw result;
      return result;
    };
  }
}

function explained<T>(context: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw new LogicalError("invalid_request", `${context}: ${asError(error).message}`, { fromState: true });
  }
}
