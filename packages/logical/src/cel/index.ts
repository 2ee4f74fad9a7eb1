/** Roles whose rules are a program in the Common Expression Language. Import this on first use: the evaluator is large. */
export { enumeration, message, SCALAR } from "./messages.ts";
export { CelDialect } from "./program.ts";
