import type { Budget } from "@strongroom/runtime";
import { parseDocument, type Tags } from "yaml";
import { FunctionError } from "../errors.ts";
import { textOf } from "../values/text.ts";
import { deeper, type Value } from "../values/value.ts";

/** The parser needs about as long for a character as the interpreter for a step. */
const STEPS_PER_CHARACTER = 2;

/** Parses the first document as YAML 1.1, as Go's `yaml.v2` does. Throws `FunctionError`. */
export function parseYaml(text: string, budget: Budget): Value {
  budget.spend(STEPS_PER_CHARACTER * text.length);
  let data: unknown;
  try {
    const document = parseDocument(text, {
      version: "1.1",
      intAsBigInt: true,
      uniqueKeys: false,
      prettyErrors: false,
      logLevel: "silent",
      customTags: (tags) => tags.flatMap(asInGo),
    });
    if (document.errors.length === 0) data = document.toJS({ mapAsMap: true });
  } catch {
    // The parser's own messages quote the text.
  }
  if (data === undefined) throw new FunctionError("the text is not valid YAML");
  const adopt = (item: unknown, depth: number): Value => {
    budget.spend(1);
    if (typeof item !== "object" || item === null) return item as Value;
    if (item instanceof Uint8Array) return textOf(item);
    if (item instanceof Date) return item.toISOString();
    const inner = deeper(depth);
    if (item instanceof Map) return new Map([...item].map(([key, member]) => [String(key), adopt(member, inner)]));
    return Array.from(item as Iterable<unknown>, (member) => adopt(member, inner));
  };
  return adopt(data, 0);
}

const FLOAT = /^[-+]?(?:\.\d+|\d[\d_]*(?:\.[\d_]*)?)(?:[eE][-+]?\d+)?$/;

/** Go leaves dates, numbers such as 12:30, and floats without a digit such as "." as strings. */
function asInGo(tag: Tags[number]): Tags {
  if (typeof tag === "string") return [tag];
  if (tag.format === "TIME" || tag.tag.endsWith(":timestamp")) return [];
  if (tag.collection !== undefined || !(tag.test?.test(".") || tag.test?.test("e5"))) return [tag];
  return [{ ...tag, test: FLOAT }];
}
