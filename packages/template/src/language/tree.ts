/** A parsed template. Each `at` is an offset in the source. */
import type { Source } from "../errors.ts";
import type { Functions } from "../values/function.ts";
import type { Value } from "../values/value.ts";

export interface Template<Context = unknown> {
  readonly source: Source;
  readonly functions: Functions<Context>;
  readonly body: Body;
  /** The templates of `define` and `block`. */
  readonly defined: ReadonlyMap<string, Body>;
}

export type Body = readonly Node[];

export type Node = { readonly at: number } & (
  | { readonly kind: "text"; readonly text: string }
  | { readonly kind: "action"; readonly pipeline: Pipeline }
  /** The first branch whose value is true runs. `else if` and `else with` add branches. */
  | { readonly kind: "if" | "with"; readonly branches: readonly Branch[]; readonly otherwise: Body }
  | { readonly kind: "range"; readonly loop: Branch; readonly otherwise: Body }
  | { readonly kind: "template"; readonly name: string; readonly pipeline: Pipeline | undefined }
  | { readonly kind: "break" | "continue" }
);

export interface Branch {
  readonly pipeline: Pipeline;
  readonly body: Body;
}

/** The value of each command is the last argument of the next one. */
export interface Pipeline {
  readonly variables: readonly Variable[];
  readonly commands: readonly Command[];
}

/** The parser gives each declaration a slot in the frame of its template. `$` has slot 0. */
export type Variable = number;

/** A value, or a function or method with its arguments. */
export type Command = readonly [Operand, ...Operand[]];

/** A term and the fields that follow it, as in `(secret "a").Data.key`. */
export interface Operand {
  readonly at: number;
  readonly term: Term;
  readonly fields: readonly string[];
}

export type Term =
  | { readonly kind: "constant"; readonly value: Value }
  | { readonly kind: "dot" }
  | { readonly kind: "variable"; readonly variable: Variable }
  | { readonly kind: "function"; readonly name: string }
  | { readonly kind: "pipeline"; readonly pipeline: Pipeline };
