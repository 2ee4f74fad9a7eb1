/** `sys/policies/acl/:name`, and `sys/policy/:name` for older clients, which call a policy's text `rules`. */

import {
  type CoreServices,
  defineSystemPath,
  type SystemBackend,
  type SystemContext,
  type SystemPath,
} from "@strongroom/core/endpoint";
import { type FieldSchemas, type LogicalResponse, listResponse, refused, withWarnings } from "@strongroom/logical";
import { requirePolicyName } from "@strongroom/policy";
import { policiesBelow } from "./policies-acl.ts";
import { policyTextOf } from "./policy-body.ts";
import { putPolicy, UNENFORCED_FIELDS } from "./policy-write.ts";

type Services = Pick<CoreServices, "dependencies" | "mounts" | "namespaces" | "policies">;

const FIELDS = {
  name: { type: "string", description: "The policy's name; case-insensitive." },
  policy: {
    type: "string",
    size: "body",
    description: "The policy's text in HCL or JSON, plain or in base64.",
    default: "",
  },
  ...UNENFORCED_FIELDS,
} as const satisfies FieldSchemas;

export function policiesAclNamePath(services: Services, systems: () => readonly SystemBackend[]): SystemPath {
  return defineSystemPath({
    pattern: "policies/acl/*name",
    access: "policy",
    run: "transaction",
    reply: "envelope",
    caseless: true,
    keepsSpelling: true,
    fields: FIELDS,
    operations: {
      read: {
        summary: "Show a policy's text.",
        handler: (context, fields) => readPolicy(services, context, { name: fields.get("name"), textName: "policy" }),
      },
      update: {
        summary: "Write a policy.",
        handler: (context, fields) =>
          putPolicy(services, systems(), context.transaction, { fields, text: policyTextOf(fields.get("policy")) }),
      },
      patch: {
        summary: "Change an existing policy.",
        handler: ({ transaction }, fields) => {
          const before = services.policies.get(transaction, requirePolicyName(fields.get("name") ?? ""));
          if (before === undefined) throw refused("policy not found");
          const isGiven = fields.has("policy") || fields.isNull("policy");
          const text = isGiven ? policyTextOf(fields.get("policy")) : before.text;
          return putPolicy(services, systems(), transaction, { fields, text });
        },
      },
      list: {
        summary: "List the names of the policies below this one.",
        handler: async (context, fields) => listResponse(await policiesBelow(services, context, fields.get("name"))),
      },
      delete: {
        summary: "Delete a policy.",
        handler: (context, fields) => deletePolicy(services, context, fields.get("name")),
      },
    },
    synopsis: "Read, write and delete policies.",
    description:
      "A change applies to every later request on every node as soon as the response is sent. A policy with an error " +
      "is rejected with line and column, and the old one is kept.",
  });
}

export function policyNamePath(services: Services, systems: () => readonly SystemBackend[]): SystemPath {
  return defineSystemPath({
    pattern: "policy/*name",
    access: "policy",
    run: "transaction",
    reply: "top-level",
    caseless: true,
    keepsSpelling: true,
    fields: {
      ...FIELDS,
      rules: { type: "string", aliases: ["policy"], size: "body", description: "Older name of policy.", default: "" },
    },
    operations: {
      read: {
        summary: "Show a policy's text.",
        handler: (context, fields) => readPolicy(services, context, { name: fields.get("name"), textName: "rules" }),
      },
      update: {
        summary: "Write a policy.",
        handler: async (context, fields) => {
          const old = fields.get("policy") === "" && fields.get("rules") !== "";
          const text = policyTextOf(old ? fields.get("rules") : fields.get("policy"));
          const written = await putPolicy(services, systems(), context.transaction, { fields, text });
          return withWarnings(written, old ? ["'rules' is deprecated, please use 'policy' instead"] : []);
        },
      },
      list: {
        summary: "List the names of the policies below this one.",
        handler: async (context, fields) => {
          const keys = await policiesBelow(services, context, fields.get("name"));
          return { kind: "data", data: { keys, policies: keys } };
        },
      },
      delete: {
        summary: "Delete a policy.",
        handler: (context, fields) => deletePolicy(services, context, fields.get("name")),
      },
    },
    synopsis: "Read, write and delete policies.",
    description: "This path serves older clients, and works like sys/policies/acl/:name.",
  });
}

/** `textName`: the member of the response that has the policy's text. */
function readPolicy(
  { policies }: Pick<CoreServices, "policies">,
  { transaction }: SystemContext,
  { name = "", textName }: { readonly name: string | undefined; readonly textName: "policy" | "rules" },
): LogicalResponse {
  const policy = policies.get(transaction, requirePolicyName(name));
  if (policy === undefined) return { kind: "not-found" };
  return { kind: "data", data: { name: policy.name, [textName]: policy.text } };
}

function deletePolicy(
  { policies }: Pick<CoreServices, "policies">,
  { transaction }: SystemContext,
  name = "",
): LogicalResponse {
  policies.delete(transaction, requirePolicyName(name));
  return { kind: "empty" };
}
