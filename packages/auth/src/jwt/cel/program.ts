/** Compiles and runs the program of a CEL role. Imported on first use, because the evaluator is large. */
import { type CelInput, celEnv, isCelError, parse, plan } from "@bufbuild/cel";
import { strings } from "@bufbuild/cel/ext";
import { fromJson, type JsonObject } from "@bufbuild/protobuf";
import { isReflectMessage } from "@bufbuild/protobuf/reflect";
import { StructSchema, timestampFromMs } from "@bufbuild/protobuf/wkt";
import type { Internal, TokenGrant } from "@strongroom/logical";
import { asError } from "@strongroom/runtime";
import { refused } from "../../common/refused.ts";
import type { Claims } from "../../common/signed-jwt.ts";
import { AUTH_REGISTRY, type AuthMessage, authGrant } from "./auth-message.ts";

/** Returns the grant, or the program's reason for refusing, which may be empty. Throws `LogicalError`. */
type Program = (claims: Claims, roleName: string, nowMs: number) => TokenGrant | string;
type Expression = (bindings: Readonly<Record<string, CelInput>>) => CelInput;

const ENVIRONMENT = celEnv({ registry: AUTH_REGISTRY, funcs: strings });
const MAX_LENGTH = 16 * 1024;
/** By the cached row that contains the source. */
const compiled = new WeakMap<Internal, Program>();

/** Throws `LogicalError` for an invalid program. */
export function programOf(source: Internal): Program {
  try {
    const program = compiled.get(source) ?? compile(source);
    compiled.set(source, program);
    return program;
  } catch (error) {
    throw refused(`invalid cel_program: ${asError(error).message}`);
  }
}

function compile(source: Internal): Program {
  if (JSON.stringify(source).length > MAX_LENGTH) throw new RangeError(`it is longer than ${MAX_LENGTH} characters`);
  const declared: unknown = source["variables"] ?? [];
  if (!Array.isArray(declared)) throw new TypeError("variables must be a list");
  const variables = declared.map((variable: Internal | null) => {
    const { name, expression } = variable ?? {};
    if (typeof name !== "string" || !/^[A-Za-z]\w*$/.test(name)) throw new TypeError("a variable has no valid name");
    return { name, evaluate: compileExpression(expression) };
  });
  const decide = compileExpression(source["expression"]);
  return (claims, roleName, nowMs) => {
    try {
      const bindings: Record<string, CelInput> = {
        claims: fromJson(StructSchema, claims as JsonObject),
        now: timestampFromMs(Math.floor(nowMs)),
        operation: "update",
      };
      for (const { name, evaluate } of variables) bindings[name] = evaluate(bindings);
      return decision(decide(bindings), roleName);
    } catch (error) {
      throw refused(`error executing cel program: ${asError(error).message}`);
    }
  };
}

function compileExpression(source: unknown): Expression {
  if (typeof source !== "string" || source === "") throw new TypeError("an expression is missing");
  const evaluate = plan(ENVIRONMENT, parse(source));
  return (bindings) => {
    const result = evaluate(bindings);
    if (isCelError(result)) throw result;
    return result;
  };
}

function decision(result: unknown, roleName: string): TokenGrant | string {
  if (typeof result === "string" || result === false) return result || "";
  if (!isReflectMessage(result) || result.desc.typeName !== "pb.Auth")
    throw new TypeError("the result must be a pb.Auth, a string or false");
  return authGrant(result.message as unknown as AuthMessage, roleName);
}
