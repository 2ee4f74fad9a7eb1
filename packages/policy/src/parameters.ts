/**
 * The second stage of a decision: compares a rule's required, denied and allowed parameters with those of the request.
 * They are the members of a body, or the query of a read. Names are compared in ASCII lower case, as in Vault. A line for
 * one name of a setting also applies to its other names.
 */

import { countsAsAbsent, isCollection, JsonNode, namesOfSetting } from "@strongroom/logical";
import { ownMember } from "@strongroom/runtime";
import { asciiLowerCase } from "./ascii.ts";
import type { DecisionReason, DeclaredFields, RequestParameters } from "./decision.ts";
import { ANY, ComparedValue, type Given } from "./parameter-values.ts";
import type { ParameterValues } from "./policy.ts";

export interface ParameterRules {
  readonly allowed: ParameterValues | undefined;
  readonly denied: ParameterValues | undefined;
  readonly required: readonly string[];
}

/** The most characters that the patterns may read in one request. */
const MAX_SEARCHED = 32 * 1024 * 1024;

/** The reason for a refusal, or undefined. A request without parameters fails only on required ones. */
export function refuseParameters(
  rules: ParameterRules,
  parameters: RequestParameters | undefined,
  route: DeclaredFields = { fields: {} },
  captures: ReadonlyMap<string, string> = new Map(),
): DecisionReason | undefined {
  const given = givenOf(parameters);
  const check = new ParameterCheck(rules, route);
  // The name must match in lower case, as written: an endpoint would not accept another case either.
  const missing = rules.required.find((name) => !check.isSet(name, given));
  if (missing !== undefined) return { type: "parameter-missing", parameter: missing };
  for (const [parameter, value] of given) {
    const type = check.refuse(parameter, value, given) ?? check.refuseItems(parameter, value);
    if (type !== undefined) return { type, parameter };
  }
  // Some endpoints take a parameter in the path too, such as the id of a lease. The other values in a path are names.
  for (const [name, value] of captures) {
    const [parameter] = ownMember(route.fields, name)?.aliases ?? [];
    if (parameter === undefined || !check.hasLine(parameter)) continue;
    const type = check.refuse(parameter, value, given);
    if (type !== undefined) return { type, parameter };
  }
  return undefined;
}

type Parameters = ReadonlyMap<string, Given>;
type Refusal = "parameter-denied" | "parameter-not-allowed";

function givenOf(parameters: RequestParameters | JsonNode | undefined): Parameters {
  if (parameters instanceof JsonNode) return new Map(parameters.members().map(({ key, value }) => [key, value]));
  return new Map([...(parameters ?? [])].map(([name, all]) => [name, all.length === 1 ? (all[0] as string) : all]));
}

class ParameterCheck {
  readonly #rules: ParameterRules;
  readonly #route: DeclaredFields;
  readonly #names = new Map<string, readonly string[]>();
  #searched = 0;

  constructor(rules: ParameterRules, route: DeclaredFields) {
    this.#rules = rules;
    this.#route = route;
  }

  /** True if the handler gets a value for the setting `name`. */
  isSet(name: string, given: Parameters): boolean {
    return this.#namesOf(name).some((each) => {
      const value = given.get(each);
      return value !== undefined && !this.#isIgnored(each, value, given);
    });
  }

  /** True if the rule names the setting `name`. */
  hasLine(name: string): boolean {
    const { allowed, denied } = this.#rules;
    return this.#namesOf(name).some((each) => allowed?.has(each) === true || denied?.has(each) === true);
  }

  refuse(parameter: string, given: Given, all: Parameters): Refusal | undefined {
    const { allowed, denied } = this.#rules;
    const own = asciiLowerCase(parameter);
    const schema = this.#isIgnored(parameter, given, all) ? undefined : ownMember(this.#route.fields, parameter);
    const names = schema === undefined ? [own] : this.#namesOf(parameter);
    const linesOf = (values: ParameterValues | undefined, of: readonly string[]) =>
      of.map((name) => values?.get(name)).filter((line) => line !== undefined);
    const denying = linesOf(denied, names);
    const allowing = linesOf(allowed, allowed?.has(own) === true ? [own] : names);
    if (denied?.has(ANY) === true || denying.some(({ length }) => length === 0)) return "parameter-denied";
    if (allowed?.has(own) !== true && schema?.derives?.some((name) => this.hasLine(name)))
      return "parameter-not-allowed";
    // An empty line allows any value.
    const restricting = allowing.filter(({ length }) => length > 0);
    // A value that no line lists values for may be a payload of many megabytes.
    if (denying.length + restricting.length > 0) {
      const value = new ComparedValue(given, schema);
      const certain = schema?.meaningVaries
        ? new ComparedValue(given, { type: schema.type, size: "body", description: "" })
        : value;
      for (const line of [...denying, ...restricting]) this.#searched += value.cost(line);
      if (this.#searched > MAX_SEARCHED) return "parameter-not-allowed";
      if (denying.some((line) => value.isDeniedBy(line))) return "parameter-denied";
      if (!restricting.every((line) => certain.isAllowedBy(line))) return "parameter-not-allowed";
    }
    // `*` allows every parameter without a line of its own.
    return allowed === undefined || allowing.length > 0 || allowed.has(ANY) ? undefined : "parameter-not-allowed";
  }

  /** The items of a batch have the route's own fields, so the lines for those fields apply to each item. */
  refuseItems(parameter: string, batch: Given): Refusal | undefined {
    if (ownMember(this.#route.fields, parameter)?.isBatch !== true) return undefined;
    if (!(batch instanceof JsonNode) || batch.kind !== "array") return undefined;
    const { allowed, denied } = this.#rules;
    for (const item of batch.elements().filter((element) => element.isObject())) {
      const members = givenOf(item);
      for (const [name, value] of members) {
        const hasLine = allowed?.has(name) === true || denied?.has(name) === true;
        const refusal = hasLine && !isNull(value) ? this.refuse(name, value, members) : undefined;
        if (refusal !== undefined) return refusal;
      }
    }
    return undefined;
  }

  /** Clients send `null` for the name of a setting that they do not use. Alone, it empties a list or a map. */
  #isIgnored(name: string, value: Given, all: Parameters): boolean {
    const schema = ownMember(this.#route.fields, name);
    if (schema === undefined) return false;
    if (!isNull(value)) return countsAsAbsent(this.#route, schema, value);
    return !isCollection(schema.type) || this.#namesOf(name).some((other) => all.has(other) && !isNull(all.get(other)));
  }

  #namesOf(name: string): readonly string[] {
    const names = this.#names.get(name) ?? namesOfSetting(this.#route.fields, name);
    this.#names.set(name, names);
    return names;
  }
}

function isNull(value: Given | undefined): boolean {
  return value instanceof JsonNode && value.isNull();
}
