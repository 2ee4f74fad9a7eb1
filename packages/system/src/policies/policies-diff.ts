/** `sys/policies/diff`: shows which holders would gain and lose access if a policy had another text. */

import { isBehindSeal } from "@strongroom/core/common";
import { defineSystemPath, type SystemBackend, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import type { Standing } from "@strongroom/core/standing";
import { type LogicalResponse, refused } from "@strongroom/logical";
import {
  type AclChange,
  aclChanges,
  compileAcl,
  isImmutablePolicy,
  type Policy,
  parsePolicy,
  renderLiterally,
  requirePolicyName,
} from "@strongroom/policy";
import { Candidates } from "../access/candidates.ts";
import { CLIENT_FIELD, HolderList } from "../access/holder-list.ts";
import type { Holder } from "../access/holders.ts";
import { locatePath, policyTextOf } from "../access/policy-body.ts";
import { pacerOfAcl, queuedReview, type ReviewServices } from "../access/review.ts";
import { aclKeyOf, ReviewPolicies } from "../access/review-policies.ts";
import { usedChanges } from "../access/standing-holders.ts";
import type { ReviewParts } from "../access/twin-gates.ts";
import { ruleWarnings } from "./rule-warnings.ts";

type Templates = Pick<Holder, "templates" | "isShared">;

export function policiesDiffPath(services: ReviewServices, systems: () => readonly SystemBackend[]): SystemPath {
  return defineSystemPath({
    pattern: "policies/diff",
    effect: "none",
    access: "sudo",
    omitsAuditedData: true,
    fields: {
      name: {
        type: "string",
        meaning: "trimmed-lower-case",
        description: "The name of the policy, which need not exist.",
        default: "",
      },
      policy: { type: "string", size: "body", description: "The proposed text, plain or in base64.", default: "" },
      client: CLIENT_FIELD,
    },
    operations: {
      update: {
        summary: "Show the access that a proposed policy would add and remove.",
        // A preparation reads one state, and guards none of its rows.
        prepare: async (context, fields) => {
          const name = requirePolicyName(fields.get("name"));
          if (isImmutablePolicy(name)) throw refused(`cannot update ${JSON.stringify(name)} policy`);
          return await queuedReview(services, context, async (review) => {
            const proposed = parsePolicy(name, policyTextOf(fields.get("policy")));
            await review.pacer.step(proposed.text.length);
            const list = await HolderList.open(review, context, fields.get("client"));
            await addChangedHolders({ review, systems: systems(), list }, context, proposed);
            return list.response({ name });
          });
        },
        handler: ({ prepared }) => prepared as LogicalResponse,
      },
    },
    synopsis: "The effect of a policy before it is written.",
    description:
      "Lists the entities, groups, tokens, login roles, links and webhooks whose capabilities would change, taking their " +
      "other policies into account. Nothing is written.",
  });
}

/** Adds the holders whose access would change to `list`. */
export async function addChangedHolders(
  { review, systems, list }: ReviewParts,
  { namespace }: SystemContext,
  proposed: Policy,
): Promise<void> {
  const policies = new ReviewPolicies(review, namespace);
  const resolve = (path: string) => locatePath(review.services, systems, review.tx, path).askedFrom(namespace);
  const compared = new Map<string, readonly AclChange[]>();
  const changesOf = async (holder: Templates, names: readonly string[]): Promise<readonly AclChange[]> => {
    const before = [...(await policies.named(names)), ...policies.sharesOf(holder, names)];
    const key = `${holder.isShared}${aclKeyOf([...before, proposed], holder.templates)}`;
    const known = compared.get(key);
    if (known !== undefined) return known;
    const compile = async (set: readonly Policy[]) => {
      const acl = compileAcl(
        holder.isShared ? set.map((each) => withOpenTemplates(each, holder)) : set,
        holder.templates,
      );
      await review.pacer.step(acl.rules.length);
      return acl;
    };
    const after = [...before.filter(({ name }) => name !== proposed.name), proposed];
    const acls = { before: await compile(before), after: await compile(after) };
    const changes = await aclChanges(acls, resolve, pacerOfAcl(review, "compare fewer rules at a time"));
    compared.set(key, changes);
    return changes;
  };

  for (const warning of await ruleWarnings({ services: review.services, systems, tx: review.tx }, proposed))
    list.warn(warning);
  await list.addHolders(namespace, await Candidates.ofPolicy(review, namespace, proposed.name), async (holder) => {
    if (holder.computesPolicies) list.warn(`logins with ${holder.id} compute their policies, and may get this one`);
    // The last set is the smallest one: a token role can issue the policy by itself.
    const names = holder.policySets.findLast((set) => set.includes(proposed.name));
    const changes = names === undefined ? [] : await changesOf(holder, names);
    return changes.length === 0 ? undefined : { changes: changes.map(bodyOf) };
  });
  const standingChanges = async (standing: Standing): Promise<object | undefined> => {
    const place = list.placeOf(standing.namespace);
    if (standing.bounds.length === 0)
      list.warn(`the ${standing.kind} ${place}${standing.path} has no owner, so no policy limits it`);
    const changes = new Map<string, object>();
    for (const { home, policies: names, templates } of standing.bounds) {
      if (home.id !== namespace.id || !names.includes(proposed.name)) continue;
      const all = await changesOf({ templates, isShared: false }, names);
      await review.pacer.step(all.length);
      for (const change of usedChanges(standing, place, all)) changes.set(JSON.stringify(change), bodyOf(change));
    }
    return changes.size === 0 ? undefined : { changes: [...changes.values()] };
  };
  // An owner's policies also limit its links in the namespaces below its own.
  for (const home of [namespace, ...review.services.namespaces.tree(review.tx, "read").descendants(namespace)]) {
    await review.pacer.step();
    if (isBehindSeal(home))
      list.warn(`the namespace ${list.placeOf(home)} is sealed, so its links and webhooks are not listed`);
    else await list.addStanding(home, standingChanges);
  }
}

/** Keeps templates without a value as text, so that their paths stand for those of any identity. */
function withOpenTemplates(policy: Policy, { templates }: Templates): Policy {
  const rules = policy.rules.map((rule) =>
    renderLiterally(rule.template, templates) === undefined ? { ...rule, template: [rule.pattern] } : rule,
  );
  return { ...policy, rules };
}

function bodyOf({ path, gained, lost, conditionsChanged, weakened }: AclChange): object {
  const weaker = weakened.filter(({ isCertain }) => isCertain).map(({ condition }) => condition);
  return { path, gained, lost, conditions_changed: conditionsChanged, ...(weaker.length > 0 && { weakened: weaker }) };
}
