/**
 * Go's `text/template` with a budget. The sets of functions have entry points of their own, so that a program loads
 * only those that it offers.
 */

export { FunctionError, TemplateError } from "./errors.ts";
export { parseJson, toJson } from "./format/json.ts";
export { print } from "./format/print.ts";
export { formatGoLayout } from "./format/time-layout.ts";
export { Time, type World } from "./helpers/time.ts";
export { type RenderOptions, renderAsync, renderText } from "./language/interpreter.ts";
export { type ParseOptions, parseTemplate } from "./language/parser.ts";
export type { Template } from "./language/tree.ts";
export {
  type Call,
  type Functions,
  fn,
  StructWithMethods,
  type TemplateFunction,
  variadic,
} from "./values/function.ts";
export { bytesOf, textOf } from "./values/text.ts";
export { isList, JsonNumber, NIL_LIST, StringMap, Struct, toValue, type Value } from "./values/value.ts";
