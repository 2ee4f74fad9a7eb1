/**
 * The parameter `filter` of Vault's events: comparisons with `==`, `!=` and `contains`, joined by `and`, `or`, `not` and
 * parentheses. `matches` is refused, because a client's regular expression could block the worker.
 */
import { LogicalError } from "@strongroom/logical";

const FIELDS = ["event_type", "operation", "source_plugin_mount", "data_path", "namespace"] as const;

export type EventFilter = (event: Readonly<Record<(typeof FIELDS)[number], string>>) => boolean;

/** Also bounds the depth of the recursion. */
const LENGTH_MAX = 2048;
const TOKEN = /"[^"\\]*"|`[^`]*`|[=!]=|[^\s()"`=!]+|\S/g;
const VALUE = /^(?:"(.*)"|`(.*)`|([^()"`=!]+))$/s;

/** An empty text selects every event. Throws `LogicalError`. */
export function parseEventFilter(text: string): EventFilter {
  if (text.length > LENGTH_MAX) throw invalid(`at most ${LENGTH_MAX} characters`);
  const tokens: string[] = text.match(TOKEN) ?? [];
  if (tokens.length === 0) return () => true;
  const filter = disjunction(tokens);
  if (tokens.length > 0) throw invalid('"and", "or" or the end');
  return filter;
}

function disjunction(tokens: string[]): EventFilter {
  const parts = [conjunction(tokens)];
  while (take(tokens, "or")) parts.push(conjunction(tokens));
  return (event) => parts.some((part) => part(event));
}

function conjunction(tokens: string[]): EventFilter {
  const parts = [term(tokens)];
  while (take(tokens, "and")) parts.push(term(tokens));
  return (event) => parts.every((part) => part(event));
}

function term(tokens: string[]): EventFilter {
  if (take(tokens, "not")) {
    const negated = term(tokens);
    return (event) => !negated(event);
  }
  if (!take(tokens, "(")) return comparison(tokens);
  const inner = disjunction(tokens);
  if (!take(tokens, ")")) throw invalid('")"');
  return inner;
}

function comparison(tokens: string[]): EventFilter {
  const [name, operator, operand = ""] = tokens.splice(0, 3);
  const field = FIELDS.find((known) => known === name);
  if (field === undefined) throw invalid(`one of ${FIELDS.join(", ")}`);
  const [, quoted, raw, bare] = VALUE.exec(operand) ?? [];
  const value = quoted ?? raw ?? bare;
  if (value === undefined) throw invalid(`an operator and a value after ${field}`);
  if (operator === "==") return (event) => event[field] === value;
  if (operator === "!=") return (event) => event[field] !== value;
  if (operator === "contains") return (event) => event[field].includes(value);
  throw invalid("==, != or contains");
}

function take(tokens: string[], token: string): boolean {
  return tokens[0] === token && tokens.shift() !== undefined;
}

function invalid(expected: string): LogicalError {
  return new LogicalError("invalid_request", `invalid filter: expected ${expected}`);
}
