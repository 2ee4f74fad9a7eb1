/** `sys/policies/password/:name/generate`: generates a password with a policy. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { encodeJson, RawJson } from "@strongroom/logical";
import { generatePassword, parsePasswordPolicy, requirePlainPolicyName } from "@strongroom/policy";

export function policiesPasswordGeneratePath({ passwordPolicies }: Pick<CoreServices, "passwordPolicies">): SystemPath {
  return defineSystemPath({
    pattern: "policies/password/:name/generate",
    access: "policy",
    caseless: true,
    keepsSpelling: true,
    fields: { name: { type: "string", description: "The password policy's name." } },
    operations: {
      read: {
        summary: "Generate a new password.",
        handler: ({ transaction, entropy }, fields) => {
          const text = passwordPolicies.get(transaction, requirePlainPolicyName(fields.get("name") ?? ""))?.text;
          if (text === undefined) return { kind: "not-found" };
          const characters = generatePassword(parsePasswordPolicy(text), entropy);
          return { kind: "data", data: { password: passwordJson(characters) } };
        },
      },
    },
    synopsis: "A new password.",
    description: "Each call returns a new password, which is not stored.",
  });
}

/** Joined as bytes: the whole password never exists as a string, which could not be wiped. */
function passwordJson(characters: readonly string[]): RawJson {
  const parts = characters.map((character) => encodeJson(character));
  // Each is a JSON string; the quotes in between are removed.
  const bytes = Buffer.concat([Buffer.from('"'), ...parts.map((part) => part.subarray(1, -1)), Buffer.from('"')]);
  return new RawJson(bytes);
}
