/** `sys/policies/acl/:name`, and Vault's older `sys/policy/:name`, which calls a policy's text `rules`. */

import {
  type CoreServices,
  defineSystemPath,
  type SystemBackend,
  type SystemContext,
  type SystemPath,
} from "@strongroom/core/endpoint";
import { type FieldSchemas, type LogicalResponse, listResponse, refused, withWarnings } from "@strongroom/logical";
import { requirePolicyName } from "@strongroom/policy";
import { policyTextOf } from "../access/policy-body.ts";
import type { ReviewServices } from "../access/review.ts";
import { policiesBelow } from "./policies-acl.ts";
import { policyChange } from "./policy-change.ts";
import type { HistoryServices } from "./policy-history.ts";
import { READ_FIELDS, readPolicy } from "./policy-read.ts";
import { SETTING_FIELDS } from "./policy-settings.ts";
import { putPolicy } from "./policy-write.ts";
import { deletePolicy, trashedPolicyKind } from "./trashed-policy.ts";

type Services = Pick<CoreServices, "dependencies" | "mounts" | "namespaces" | "trash"> &
  HistoryServices &
  ReviewServices;

const FIELDS = {
  name: { type: "string", description: "The policy's name; case-insensitive." },
  policy: {
    type: "string",
    size: "body",
    description: "The policy's text in HCL or JSON, plain or in base64.",
    default: "",
  },
  ...SETTING_FIELDS,
  ...READ_FIELDS,
} as const satisfies FieldSchemas;

const TEXTS = ["policy", "rules"];
/** `policyChange` shows the text. */
const COMPARISON = { ignores: [...TEXTS, "version"], dependsOn: { update: TEXTS, patch: TEXTS, delete: TEXTS } };
const ON_BOTH_ROUTES = { repeatable: true, caseless: true, keepsSpelling: true, emptyIsAbsent: "duration" } as const;

export function policiesAclNamePath(services: Services, systems: () => readonly SystemBackend[]): SystemPath {
  return defineSystemPath({
    pattern: "policies/acl/*name",
    ...ON_BOTH_ROUTES,
    trash: trashedPolicyKind(services),
    object: { noun: "policy", list: "policies/acl" },
    effect: { class: "access", rehearses: true },
    access: "policy",
    comparison: COMPARISON,
    explain: (context, write) => policyChange({ services, systems: systems() }, context, write),
    fields: FIELDS,
    operations: {
      read: {
        summary: "Show a policy, one of its versions, or its history.",
        handler: (context, fields) =>
          readPolicy(services, context, fields, { name: nameOf(fields), textName: "policy" }),
      },
      update: {
        summary: "Write a policy.",
        handler: (context, fields) => {
          const name = nameOf(fields);
          return putPolicy(services, systems(), context, { name, fields, text: policyTextOf(fields.get("policy")) });
        },
      },
      patch: {
        summary: "Change an existing policy.",
        handler: (context, fields) => {
          const name = nameOf(fields);
          const before = services.policies.get(context.transaction, name);
          if (before === undefined) throw refused("policy not found");
          const isGiven = fields.has("policy") || fields.isNull("policy");
          const text = isGiven ? policyTextOf(fields.get("policy")) : before.text;
          return putPolicy(services, systems(), context, { name, fields, text, isPatch: true });
        },
      },
      list: {
        summary: "List the names of the policies below this one.",
        handler: async (context, fields) => listResponse(await policiesBelow(services, context, fields.get("name"))),
      },
      delete: {
        summary: "Delete a policy.",
        handler: (context, fields) => remove(services, context, nameOf(fields)),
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
    ...ON_BOTH_ROUTES,
    trash: trashedPolicyKind(services),
    effect: { class: "access", sameAs: "policies/acl/*name", rehearses: true },
    access: "policy",
    reply: "top-level",
    comparison: COMPARISON,
    explain: (context, write) => policyChange({ services, systems: systems() }, context, write),
    fields: {
      ...FIELDS,
      rules: { type: "string", aliases: ["policy"], size: "body", description: "Older name of policy.", default: "" },
    },
    operations: {
      read: {
        summary: "Show a policy, one of its versions, or its history.",
        handler: (context, fields) =>
          readPolicy(services, context, fields, { name: nameOf(fields), textName: "rules" }),
      },
      update: {
        summary: "Write a policy.",
        handler: async (context, fields) => {
          const old = fields.get("policy") === "" && fields.get("rules") !== "";
          const text = policyTextOf(old ? fields.get("rules") : fields.get("policy"));
          const written = await putPolicy(services, systems(), context, { name: nameOf(fields), fields, text });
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
        handler: (context, fields) => remove(services, context, nameOf(fields)),
      },
    },
    synopsis: "Read, write and delete policies.",
    description: "Vault's older path, which works like sys/policies/acl/:name.",
  });
}

function nameOf(fields: { get(name: "name"): string | undefined }): string {
  return requirePolicyName(fields.get("name") ?? "");
}

function remove(services: Services, context: SystemContext, name: string): LogicalResponse {
  deletePolicy(services, context, name);
  return { kind: "empty" };
}
