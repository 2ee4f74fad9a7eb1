/** Turns the text of a policy into rules with compiled list filters. */
import { LogicalError } from "@strongroom/logical";
import { PolicyParseError } from "./errors.ts";
import { ListFilter } from "./list-filter.ts";
import { parseRules } from "./parse-rules.ts";
import type { Policy } from "./policy.ts";

/** Parses HCL or JSON. Throws `PolicyParseError`. */
export function parsePolicy(name: string, text: string): Policy {
  const rules = parseRules(name, text, (filter, pattern) => {
    try {
      return new ListFilter(filter.text, pattern);
    } catch (error) {
      throw error instanceof LogicalError ? new PolicyParseError(error.message, filter.at) : error;
    }
  });
  return { name, text, rules };
}
