/** Turns what the entries of an ExternalSecret have fetched into keys and values. */
import type { Budget } from "@strongroom/runtime";
import { StringMap, toJson, type Value, type World } from "@strongroom/template";
import { Pattern } from "@strongroom/template/regexp";
import { orFail, SetupError } from "../cluster/errors.ts";
import type { Fetched } from "./fetch.ts";
import { newBudget } from "./limits.ts";
import type { Entry, Plan } from "./plan.ts";
import type { Merge, Rewrite } from "./specs.ts";
import { compile } from "./template.ts";
import { convertKeys, decode, membersOf, propertyOf, renameKeys, type Values, valueText } from "./values.ts";

interface Tools {
  readonly budget: Budget;
  readonly world: World;
}

/** `fetched` has the results by the fields of their entries. Throws `SetupError`. */
export function collect({ entries, target }: Plan, fetched: ReadonlyMap<string, Fetched>, world: World): Values {
  const tools = { budget: newBudget(), world };
  const all = entries.flatMap((entry) =>
    orFail(entry.field, () => {
      const found = fetched.get(entry.field)?.members;
      if (found !== undefined) return [...valuesOf(entry, found, tools)];
      if (target.deletionPolicy !== "Retain") return [];
      if (entry.kind === "find") throw new SetupError(`the folder "${entry.find.path ?? ""}" has no secret`);
      throw new SetupError(`the secret "${"remote" in entry ? entry.remote.key : ""}" does not exist`);
    }),
  );
  if (all.length === 0 && target.deletionPolicy === "Delete" && target.creationPolicy === "Orphan") {
    throw new SetupError("no value is left, but the Secret is kept: only the creationPolicy Owner allows its deletion");
  }
  return new Map(all);
}

function valuesOf(entry: Entry, found: ReadonlyMap<string, Value>, tools: Tools): Values {
  const strategies = entry.kind === "generate" ? undefined : entry.kind === "find" ? entry.find : entry.remote;
  let values = textsOf(selected(entry, found), tools.budget);
  for (const [i, step] of entry.rewrite.entries()) values = orFail(`rewrite[${i}]`, () => rewrite(values, step, tools));
  if (entry.kind !== "key" && entry.rewrite.length === 0 && strategies !== undefined) {
    values = convertKeys(values, strategies.conversionStrategy);
  }
  const finish = ([key, value]: readonly [string, string]): [string, string] => {
    if (!/^[\w.-]{1,253}$/.test(key)) throw new SetupError(`"${key.slice(0, 253)}" is not a valid key: use rewrite`);
    const decoded = decode(value, strategies?.decodingStrategy ?? "None");
    if (strategies?.nullBytePolicy === "Fail" && decoded.includes("\0"))
      throw new SetupError("a value has a null byte");
    return [key, decoded];
  };
  return new Map([...values].map(finish));
}

function selected(entry: Entry, found: ReadonlyMap<string, Value>): ReadonlyMap<string, Value> {
  if (entry.kind === "key") return new Map([[entry.secretKey, propertyOf(found, entry.remote.property)]]);
  return entry.kind === "extract" ? membersOf(propertyOf(found, entry.remote.property)) : found;
}

function textsOf(members: ReadonlyMap<string, Value>, budget: Budget): Values {
  return new Map([...members].map(([key, value]) => [key, valueText(value, budget)]));
}

function rewrite(values: Values, step: Rewrite, { budget, world }: Tools): Values {
  const { regexp, transform, merge } = step;
  if (Object.keys(step).length === 1) {
    if (merge) return merged(values, merge, budget);
    if (regexp) {
      const pattern = new Pattern(regexp.source, budget);
      return renameKeys(values, (key) => pattern.replaceAll(key, regexp.target));
    }
    if (transform) {
      const render = compile("transform", transform.template, { budget, world });
      return renameKeys(values, (key) => render(new StringMap([["value", key]])));
    }
  }
  throw new SetupError("give exactly one of regexp, transform and merge");
}

/** Joins values that are JSON objects. Those that `priority` names come last, and so win. */
function merged(values: Values, merge: Merge, budget: Budget): Values {
  const { strategy, into, priority = [], priorityPolicy, conflictPolicy } = merge;
  const members = new Map<string, Value>();
  for (const key of [...[...values.keys()].filter((one) => !priority.includes(one)).sort(), ...priority]) {
    const value = values.get(key);
    if (value === undefined && priorityPolicy === "Strict") throw new SetupError(`priority names no key "${key}"`);
    budget.spend(1, value?.length);
    for (const [name, member] of value === undefined ? [] : membersOf(value)) {
      if (members.has(name) && conflictPolicy === "Error") throw new SetupError(`several secrets have "${name}"`);
      members.set(name, member);
    }
  }
  if (strategy === "Extract") return textsOf(members, budget);
  if (!into) throw new SetupError("the strategy JSON needs into");
  return new Map([...values, [into, toJson(members, budget, { unescaped: true })]]);
}
