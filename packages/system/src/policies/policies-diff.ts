/** `sys/policies/diff`: shows which holders would gain and lose access if a policy had another text. */

import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import { defineSystemPath, type SystemBackend, type SystemPath } from "@strongroom/core/endpoint";
import { type JsonValue, type LogicalResponse, refused, withWarnings } from "@strongroom/logical";
import {
  type AclChange,
  aclChanges,
  compileAcl,
  deadRuleWarnings,
  isImmutablePolicy,
  type Policy,
  parsePolicy,
  renderLiterally,
  requirePolicyName,
} from "@strongroom/policy";
import { type Holder, holdersOf, reviewOf } from "./holders.ts";
import { locatePath, policyTextOf } from "./policy-body.ts";
import { aclKeyOf, ReviewPolicies } from "./review-policies.ts";

/** One comparison does not yield to other requests, and the whole response is in memory. */
const MAX_PAIRS_OF_RULES = 100_000;
const MAX_CHANGES = 200_000;

export function policiesDiffPath(services: CoreServices, systems: () => readonly SystemBackend[]): SystemPath {
  return defineSystemPath({
    pattern: "policies/diff",
    access: "sudo",
    run: "transaction",
    reply: "envelope",
    omitsAuditedData: true,
    fields: {
      name: {
        type: "string",
        meaning: "trimmed-lower-case",
        description: "The name of the policy, which need not exist.",
        default: "",
      },
      policy: { type: "string", size: "body", description: "The proposed text, plain or in base64.", default: "" },
    },
    operations: {
      update: {
        summary: "Show the access that a proposed policy would add and remove.",
        // A preparation reads one state, and guards none of its rows.
        prepare: async (context, fields) => {
          const name = requirePolicyName(fields.get("name"));
          if (isImmutablePolicy(name)) throw refused(`cannot update ${JSON.stringify(name)} policy`);
          return diff(services, systems(), context, parsePolicy(name, policyTextOf(fields.get("policy"))));
        },
        handler: ({ prepared }) => prepared as LogicalResponse,
      },
    },
    synopsis: "The effect of a policy before it is written.",
    description:
      "Lists the entities, groups, tokens and login roles whose capabilities would change, taking their other policies " +
      "into account. Nothing is written.",
  });
}

async function diff(
  services: CoreServices,
  systems: readonly SystemBackend[],
  context: SystemContext,
  proposed: Policy,
): Promise<LogicalResponse> {
  const review = reviewOf(services, context);
  const { namespace } = context;
  const policies = new ReviewPolicies(review, namespace);
  const resolve = (path: string) => locatePath(services, systems, review.tx, path).askedFrom(namespace);
  const compared = new Map<string, readonly AclChange[]>();
  const changesOf = (holder: Holder, names: readonly string[]): readonly AclChange[] => {
    const before = policies.named(names);
    const after = [...before.filter(({ name }) => name !== proposed.name), proposed];
    const key = `${holder.isShared}${aclKeyOf([...before, proposed], holder.templates)}`;
    const compile = (set: readonly Policy[]) =>
      compileAcl(holder.isShared ? set.map((each) => withOpenTemplates(each, holder)) : set, holder.templates);
    const changes = compared.get(key) ?? aclChanges({ before: compile(before), after: compile(after) }, resolve, spend);
    compared.set(key, changes);
    return changes;
  };

  const holders: JsonValue[] = [];
  const warnings = [...deadRuleWarnings(proposed)];
  let total = 0;
  for await (const holder of holdersOf(review, namespace)) {
    if (holder.computesPolicies) warnings.push(`logins with ${holder.id} compute their policies, and may get this one`);
    // The last set is the smallest one: a token role can issue the policy by itself.
    const names = holder.policySets.findLast((set) => set.includes(proposed.name));
    const changes = names === undefined ? [] : changesOf(holder, names);
    total += changes.length;
    if (total > MAX_CHANGES) throw refused(`there are more than ${MAX_CHANGES} changes: compare fewer rules at a time`);
    if (changes.length > 0)
      holders.push({ kind: holder.kind, id: holder.id, name: holder.name, changes: changes.map(bodyOf) });
  }
  return withWarnings({ kind: "data", data: { name: proposed.name, holders } }, warnings);
}

/** Keeps templates without a value as text, so that their paths stand for those of any identity. */
function withOpenTemplates(policy: Policy, { templates }: Holder): Policy {
  const rules = policy.rules.map((rule) =>
    renderLiterally(rule.template, templates) === undefined ? { ...rule, template: [rule.pattern] } : rule,
  );
  return { ...policy, rules };
}

function spend(pairs: number): void {
  if (pairs <= MAX_PAIRS_OF_RULES) return;
  throw refused(
    `the changed rules times all rules of a token exceed ${MAX_PAIRS_OF_RULES}: compare fewer rules at a time`,
  );
}

function bodyOf({ path, gained, lost, conditionsChanged }: AclChange): JsonValue {
  return { path, gained, lost, conditions_changed: conditionsChanged };
}
