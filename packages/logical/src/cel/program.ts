/** Compiles and runs the `cel_program` of a role: named variables, and an expression that decides. */

import { type CelEnv, celEnv, isCelError, parse } from "@bufbuild/cel";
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
import { asError, LogicalError, type PresentMs, Slots } from "@strongroom/runtime";
import type { Pacer } from "@strongroom/storage";
import type { Internal } from "../grant.ts";
import { type Bindings, type Evaluation, evaluationOf, unpacked } from "./evaluation.ts";
import { FUNCTIONS } from "./functions.ts";
import { Meter } from "./meter.ts";

interface DialectOptions {
  /** The messages and enumerations by protobuf package, each after those that it uses. */
  readonly packages: Readonly<Record<string, { messageType: DescriptorProto[]; enumType?: EnumDescriptorProto[] }>>;
  /** The full name of the message that grants a request. Programs may omit its package from all names. */
  readonly result: string;
}

type Input = Readonly<Record<string, unknown>>;
type Context = {
  readonly storage: { readonly pacer: Pacer };
  readonly mount: { readonly uuid: string };
  readonly presentMs: () => PresentMs;
};

const MAX_LENGTH = 16 * 1024;
const RUN_FAILED = "error executing cel program";

/** The language of one kind of role. `Result` is the shape of the message that grants a request. */
export class CelDialect<Result> {
  readonly #meter = new Meter();
  readonly #environment: CelEnv;
  readonly #result: string;
  /** By the cached row that contains the source. */
  readonly #compiled = new WeakMap<Internal, Evaluation>();
  /** A mount runs one program at a time, so its waiting requests hold no values. */
  readonly #mounts = new Slots(1);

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

  /** Works like `check`. The parser cannot pause, so it waits for its turn, and is charged before another request asks. */
  async checkPaced(source: Internal, pacer: Pacer): Promise<void> {
    const turn = pacer.step();
    if (turn !== undefined) await turn;
    try {
      this.check(source);
    } finally {
      await pacer.step();
    }
  }

  /**
   * Runs a program with `now` and the JSON values of `input`. Returns the converted result, or the program's reason for
   * refusing, which may be empty. Throws `LogicalError`, also for the errors of `convert`.
   */
  run<T>(source: Internal, input: Input, presentMs: PresentMs, convert: (result: Result) => T): T | string {
    return this.#decision(this.#meter.run(this.#start(source, input, presentMs)), convert);
  }

  /** Works like `run`, and pauses for other tenants, as a request must. */
  async runPaced<T>(source: Internal, input: Input, at: Context, convert: (result: Result) => T): Promise<T | string> {
    const { pacer } = at.storage;
    const release = await pacer.take?.(this.#mounts, at.mount.uuid);
    try {
      await this.checkPaced(source, pacer);
      return this.#decision(await this.#meter.runPaced(this.#start(source, input, at.presentMs()), pacer), convert);
    } finally {
      release?.();
    }
  }

  #start(source: Internal, input: Input, presentMs: PresentMs): ReturnType<Evaluation> {
    const bindings: Bindings = { __proto__: null, now: timestampFromMs(Math.floor(presentMs)) };
    for (const [name, value] of Object.entries(input))
      bindings[name] = explained(RUN_FAILED, () => unpacked(fromJson(ValueSchema, value as JsonValue)));
    return this.#programOf(source)(bindings);
  }

  #decision<T>(result: unknown, convert: (result: Result) => T): T | string {
    return explained(RUN_FAILED, () => {
      if (result instanceof Error) throw result;
      if (typeof result === "string" || result === false) return result || "";
      if (isReflectMessage(result) && result.desc.typeName === this.#result) return convert(result.message as Result);
      throw new TypeError(`the result must be a ${this.#result}, a string or false`);
    });
  }

  #programOf(source: Internal): Evaluation {
    return this.#compiled.getOrInsertComputed(source, () =>
      explained("invalid cel_program", () => this.#compile(source)),
    );
  }

  #compile(source: Internal): Evaluation {
    if (JSON.stringify(source).length > MAX_LENGTH) throw new RangeError(`it is longer than ${MAX_LENGTH} characters`);
    const declared: unknown = source["variables"] ?? [];
    if (!Array.isArray(declared)) throw new TypeError("variables must be a list");
    const variables = declared.map((variable: Internal | null) => {
      const { name, expression } = variable ?? {};
      if (typeof name !== "string" || !/^[A-Za-z]\w*$/.test(name)) throw new TypeError("a variable has no valid name");
      return { name, evaluate: this.#compileExpression(expression) };
    });
    const decide = this.#compileExpression(source["expression"]);
    return function* (bindings) {
      for (const { name, evaluate } of variables) {
        const value = yield* evaluate(bindings);
        if (isCelError(value)) return value;
        bindings[name] = value;
      }
      return yield* decide(bindings);
    };
  }

  #compileExpression(source: unknown): Evaluation {
    if (typeof source !== "string" || source === "") throw new TypeError("an expression is missing");
    return evaluationOf(parse(source).expr, this.#environment, this.#meter);
  }
}

function explained<T>(context: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    throw new LogicalError("invalid_request", `${context}: ${asError(error).message}`, { fromState: true });
  }
}
