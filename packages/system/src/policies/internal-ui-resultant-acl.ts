/** `sys/internal/ui/resultant-acl`: the token's combined policies, for web consoles. */

import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { deniedByPolicy } from "@strongroom/core/request";
import type { JsonValue } from "@strongroom/logical";
import {
  type CompiledAcl,
  capabilitiesOf,
  type Factor,
  LIST_FILTER_KEY,
  type MergedRule,
  type ParameterValue,
  type ParameterValues,
} from "@strongroom/policy";

const PATTERN = "internal/ui/resultant-acl";

export function internalUiResultantAclPath({ policies }: Pick<CoreServices, "policies">): SystemPath {
  return defineSystemPath({
    pattern: PATTERN,
    access: "authenticated",
    follows: "token",
    operations: {
      read: {
        summary: "Show all permissions of the token, by path.",
        handler: ({ transaction, token, namespace }) => {
          const acl = policies.aclOf(transaction, token, "read");
          if (acl.check({ path: `sys/${PATTERN}`, operation: "read" }).reason.type === "explicit-deny")
            throw deniedByPolicy();
          return {
            kind: "data",
            data: { ...resultantAcl(acl), ...(namespace.path !== "" && { namespace_path: namespace.path }) },
          };
        },
      },
    },
    synopsis: "Show all permissions of the token, by path.",
    description:
      "Web consoles use this path. Every token may read it, unless a rule denies it. Paths begin at the token's namespace, which is in namespace_path unless it is the root. Prefixes are shown without their *, patterns with + as they are.",
  });
}

function resultantAcl(acl: CompiledAcl): { readonly [key: string]: JsonValue } {
  const all = acl.flattened();
  const paths = (exact: boolean): ReadonlyMap<string, JsonValue> => {
    const rules = all.filter(({ pattern }) => (pattern.kind === "exact") === exact);
    const named = rules.map((rule) => [pathOf(rule), ruleBody(rule)] as const);
    return new Map(named.toSorted(([a], [b]) => (a < b ? -1 : 1)));
  };
  return { root: acl.root, exact_paths: paths(true), glob_paths: paths(false) };
}

function pathOf({ pattern }: MergedRule): string {
  return pattern.kind === "segments" ? pattern.key : pattern.literal;
}

function ruleBody(rule: MergedRule): JsonValue {
  const { allowed, denied, required } = rule.parameters;
  const { minWrappingTtlSeconds: min, maxWrappingTtlSeconds: max } = rule;
  const capabilities = capabilitiesOf(rule.mask);
  return {
    capabilities: capabilities.length === 0 ? ["deny"] : capabilities,
    ...(min === 0 ? undefined : { min_wrapping_ttl: min }),
    ...(max === 0 ? undefined : { max_wrapping_ttl: max }),
    ...(allowed === undefined ? undefined : { allowed_parameters: parametersBody(allowed) }),
    ...(denied === undefined ? undefined : { denied_parameters: parametersBody(denied) }),
    ...(rule.gates && { control_group: { factors: rule.gates.flatMap(({ factors }) => factors.map(factorBody)) } }),
    ...(rule.listFilter && { [LIST_FILTER_KEY]: rule.listFilter.text }),
    ...(required.length === 0 ? undefined : { required_parameters: required }),
  };
}

function factorBody({ name, groupNames, groupIds, entityIds, approvals, capabilities = [] }: Factor): JsonValue {
  const identity = {
    group_names: groupNames,
    group_ids: groupIds,
    ...(entityIds && { entity_ids: entityIds }),
    approvals,
  };
  return { name, identity, controlled_capabilities: capabilities };
}

function parametersBody(values: ParameterValues): JsonValue {
  return new Map([...values].map(([name, list]) => [name, list.map(jsonOf)]));
}

function jsonOf(value: ParameterValue): JsonValue {
  if (value instanceof Map) return new Map([...value].map(([key, member]) => [key, jsonOf(member as ParameterValue)]));
  if (Array.isArray(value)) return value.map((item: ParameterValue) => jsonOf(item));
  return value as string | number | boolean;
}
