/** `sys/policies/validate`: checks a policy's text, for editors. */

import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { JsonValue } from "@strongroom/logical";
import { deadRuleWarnings, PolicyParseError, parsePolicy } from "@strongroom/policy";

export function policiesValidatePath(): SystemPath {
  return defineSystemPath({
    pattern: "policies/validate",
    effect: "none",
    access: "authenticated",
    run: "transaction",
    reply: "envelope",
    fields: { policy: { type: "string", size: "medium", description: "The text in HCL or JSON.", default: "" } },
    operations: {
      update: {
        summary: "Check a policy's text.",
        handler: async (context, fields) => {
          const text = fields.get("policy");
          const { pacer } = context;
          await pacer.step(text.length);
          const data = verdictOn(text);
          await pacer.step();
          return { kind: "data", data };
        },
      },
    },
    synopsis: "The first error in a policy's text, or its warnings.",
    description: "Nothing is read or written, so any token may ask.",
  });
}

function verdictOn(text: string): { readonly [name: string]: JsonValue } {
  try {
    return { problem: null, warnings: deadRuleWarnings(parsePolicy("validated", text)) };
  } catch (error) {
    if (!(error instanceof PolicyParseError)) throw error;
    return { problem: { line: error.at.line, column: error.at.column, message: error.problem }, warnings: [] };
  }
}
