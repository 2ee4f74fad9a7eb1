/** `sys/policies/password/:name`: one password policy. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { unsupported } from "@strongroom/logical";
import { requirePlainPolicyName } from "@strongroom/policy";
import { policyTextOf } from "../access/policy-body.ts";
import { namedTrash } from "../common/named-trash.ts";

const PLATFORM = "platform";

export function policiesPasswordNamePath({ passwordPolicies }: Pick<CoreServices, "passwordPolicies">): SystemPath {
  const trash = namedTrash({
    noun: "password policy",
    path: (name) => `policies/password/${name}`,
    find: (tx, name) => passwordPolicies.get(tx, name),
    put: ({ transaction }, name, policy) => passwordPolicies.put(transaction, name, policy),
  });
  return defineSystemPath({
    pattern: "policies/password/:name",
    repeatable: true,
    object: { noun: "password policy", list: "policies/password" },
    trash,
    access: "policy",
    caseless: true,
    keepsSpelling: true,
    fields: {
      name: { type: "string", description: "The policy's name; case-insensitive." },
      policy: {
        type: "string",
        size: "large",
        description: "The policy's text in HCL or JSON, plain or in base64.",
        default: "",
      },
      entropy_source: unsupported("string", "Passwords come from the system's generator, not from the seal.", PLATFORM),
    },
    operations: {
      read: {
        summary: "Show a password policy's text.",
        handler: (context, fields) => {
          const name = requirePlainPolicyName(fields.get("name") ?? "");
          const policy = passwordPolicies.get(context.transaction, name);
          if (policy === undefined) return { kind: "not-found" };
          const { text, entropySource } = policy;
          return { kind: "data", data: { policy: text, ...(entropySource && { entropy_source: entropySource }) } };
        },
      },
      update: {
        summary: "Write a password policy.",
        handler: (context, fields) => {
          const name = requirePlainPolicyName(fields.get("name") ?? "");
          const entropySource = fields.has("entropy_source") ? PLATFORM : undefined;
          passwordPolicies.put(context.transaction, name, { text: policyTextOf(fields.get("policy")), entropySource });
          return { kind: "empty" };
        },
      },
      delete: {
        summary: "Delete a password policy.",
        handler: (context, fields) => {
          const name = requirePlainPolicyName(fields.get("name") ?? "");
          trash.keep(context, name);
          passwordPolicies.delete(context.transaction, name);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Read, write and delete password policies.",
    description: "A policy that no password can satisfy is rejected.",
  });
}
