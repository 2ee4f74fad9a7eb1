/** Answers one question about access for many holders, with the evaluator that decides about requests. */
import type { Namespace } from "@strongroom/core/common";
import { respelled } from "@strongroom/logical";
import {
  type AclQuery,
  type CompiledAcl,
  commonPath,
  gateOf,
  matchesPattern,
  NEEDED,
  type PathRule,
  type Policy,
  parsePattern,
  ROOT_POLICY,
  type ShareHolder,
  widestPattern,
} from "@strongroom/policy";
import type { Holder } from "./holders.ts";
import type { AskedOperation } from "./policy-body.ts";
import type { Review } from "./review.ts";
import { aclKeyOf, ReviewPolicies } from "./review-policies.ts";

/**
 * What an access also depends on: the request's `parameters`, its `wrapping`, an `approval`, the `identity` that logs in, the `claims` from
 * which a login computes policies, or a path that needs no `sudo`.
 */
type Condition = "parameters" | "wrapping" | "approval" | "identity" | "claims" | "sudo";

export interface Access {
  /** The rules that grant it; `line` is 0 for the root policy and for a share. */
  readonly rules: readonly {
    readonly policy: string;
    readonly path: string;
    readonly line: number;
    readonly share?: ShareHolder;
  }[];
  readonly conditions: readonly Condition[];
  /** Set if only some of its parts need an approval. */
  readonly isPartlyGated?: boolean;
  /** The parts of a pattern that it covers, and the parts of these that it does not. Missing: all that was asked. */
  readonly parts?: { readonly reaches: readonly string[]; readonly except: readonly string[] };
}

export type Query = AclQuery & { readonly operation: AskedOperation };

/** An operation on a path or on a pattern, as the policies of one namespace name it. */
export interface Question {
  /** Returns the rules that may match. Without the others, most holders have equal policies and share an answer. */
  relevantRules(policy: Policy): readonly PathRule[];
  /** True if `answer` needs no templates for these policies, and takes less time than finding an equal holder. */
  isQuick?(policies: readonly Policy[]): boolean;
  /** True if a glance shows that the answer is no. With templates, each holder would otherwise need an ACL of its own. */
  rulesOut?(policies: readonly Policy[], holder: Pick<Holder, "templates" | "isShared">): boolean;
  answer(
    policies: readonly Policy[],
    holder: Pick<Holder, "templates" | "isShared">,
  ): Promise<Access | undefined> | Access | undefined;
}

const STEPS_OF_A_POLICY = 16;
const OF_ROOT: Access = { rules: [{ policy: ROOT_POLICY, path: "*", line: 0 }], conditions: [] };

export class HolderAccess {
  readonly #review: Review;
  readonly #question: Question;
  readonly #policies: ReviewPolicies;
  readonly #answers = new Map<string, Access | undefined>();

  constructor(review: Review, home: Namespace, question: Question) {
    this.#review = review;
    this.#question = question;
    this.#policies = new ReviewPolicies(review, home, (policy) => {
      const rules = question.relevantRules(policy);
      return rules.length === 0 ? undefined : { ...policy, text: "", rules };
    });
  }

  /** Undefined if none of the holder's tokens has the access. */
  async of(holder: Holder): Promise<Access | undefined> {
    const found: Access[] = [];
    for (const names of holder.policySets) {
      if (names.includes(ROOT_POLICY)) return OF_ROOT;
      const named = this.#policies.named(names);
      const policies = (named instanceof Promise ? await named : named).concat(this.#policies.sharesOf(holder, names));
      if (policies.length === 0) continue;
      const answer = this.#answer(policies, holder);
      const access = answer instanceof Promise ? await answer : answer;
      if (access !== undefined) found.push(access);
      if (holder.policySets.length > 1) await this.#review.pacer.step(policies.length * STEPS_OF_A_POLICY);
    }
    if (holder.ceiling !== undefined) return found[0] && within(found[0], await this.of(holder.ceiling));
    if (found.length > 1 && found[0]?.parts !== undefined) return unionOf(found);
    const best = found.find(({ conditions }) => conditions.length === 0) ?? found[0];
    return best ?? (holder.computesPolicies ? { rules: [], conditions: ["claims"] } : undefined);
  }

  /** Returns the end of a policy that a rule of an access names, if it has one. */
  expirationOf(policy: string): string | undefined {
    return this.#policies.expirationOf(policy);
  }

  #answer(policies: readonly Policy[], holder: Holder): ReturnType<Question["answer"]> {
    const question = this.#question;
    if (question.isQuick?.(policies)) return question.answer(policies, holder);
    if (question.rulesOut?.(policies, holder)) return undefined;
    const key = `${holder.isShared}${aclKeyOf(policies, holder.templates)}`;
    if (this.#answers.has(key)) return this.#answers.get(key);
    return Promise.resolve(question.answer(policies, holder)).then((access) => {
      this.#answers.set(key, access);
      return access;
    });
  }
}

/** Decides about one request. Returns undefined if it is denied whatever its parameters, wrapping and approvals are. */
export function accessTo(acl: CompiledAcl, asked: Query): Access | undefined {
  const query = { ...asked, pastGates: true } as const;
  const plain = acl.check(query);
  const isWrapped = plain.reason.type === "wrapping";
  const wrapTtlSeconds = Math.max(1, plain.minWrappingTtlSeconds);
  const { outcome } = isWrapped ? acl.check({ ...query, wrapTtlSeconds }) : plain;
  if (outcome === "denied") return undefined;
  const deciding = acl.deciding(query);
  const sources = deciding.flatMap((rule) => rule.sources);
  return {
    rules: granting(sources, query.operation),
    conditions: [
      ...(outcome === "parameters" ? ["parameters" as const] : []),
      ...(isWrapped ? ["wrapping" as const] : []),
      ...(gateOf(deciding, NEEDED[query.operation]) || (acl.gated.length > 0 && acl.gateOn(query.effect ?? []))
        ? ["approval" as const]
        : []),
    ],
  };
}

export function granting(rules: readonly PathRule[], operation: Query["operation"]): Access["rules"] {
  return rules
    .filter(({ capabilities }) => capabilities.has(NEEDED[operation]))
    .map(({ policy, pattern, at, share }) => ({ policy, path: pattern, line: at.line, ...(share && { share }) }));
}

/** Returns where a holder has a rule from; empty if it is the holder's own. */
export function sourceOf(holder: Holder, { policy, share }: Access["rules"][number]): string {
  if (share === undefined || share.kind === "policy") return holder.sourceOf(share?.id ?? policy);
  return share.id === holder.id ? "" : `${share.kind} ${share.name}`;
}

/** Returns what remains of an access under the denies and conditions of another, which includes its grants. */
function within(own: Access, ceiling: Access | undefined): Access | undefined {
  if (ceiling === undefined) return undefined;
  const conditions = [...new Set([...own.conditions, ...ceiling.conditions])];
  if (own.parts === undefined || ceiling.parts === undefined) return { ...ceiling, ...own, conditions };
  const { reaches, except } = own.parts;
  const isInside = (part: string, wholes: readonly string[]): boolean =>
    wholes.some((whole) => matchesPattern(parsePattern(whole), part));
  const [lost, kept] = [ceiling.parts.except, ceiling.parts.reaches];
  const remaining = [
    ...reaches.filter((part) => !lost.includes(part) && (kept.includes(part) || isInside(part, kept))),
    ...kept.filter((part) => isInside(part, reaches) && isInside(part, lost) && !isInside(part, except)),
  ];
  const parts = {
    reaches: remaining.length === 0 ? reaches.filter((part) => !isInside(part, lost)) : [...new Set(remaining)],
    except: [...new Set([...except, ...lost.filter((part) => isInside(part, reaches))])],
  };
  const isPartlyGated = own.isPartlyGated || (!own.conditions.includes("approval") && conditions.includes("approval"));
  return parts.reaches.length === 0 ? undefined : { ...own, conditions, isPartlyGated, parts };
}

/** An exception remains only if all have it, so the result never claims less access than there is. */
export function unionOf(all: readonly Access[]): Access {
  const rules = new Map(
    all.flatMap((each) => each.rules.map((rule) => [`${rule.line} ${rule.policy} ${rule.path}`, rule])),
  );
  const excepted = Map.groupBy(
    all.flatMap(({ parts }) => parts?.except ?? []),
    (path) => path,
  );
  return {
    rules: [...rules.values()],
    conditions: [...new Set(all.flatMap(({ conditions }) => conditions))],
    isPartlyGated:
      all.some((each) => each.isPartlyGated) ||
      new Set(all.map((each) => each.conditions.includes("approval"))).size > 1,
    parts: {
      reaches: [...new Set(all.flatMap(({ parts }) => parts?.reaches ?? []))].sort(),
      except: [...excepted].flatMap(([path, { length }]) => (length === all.length ? [path] : [])),
    },
  };
}

/** True if a rule may set or lift a gate on another path with the effect of a request. */
export function meetsEffect(rule: PathRule, effect: Query["effect"] = []): boolean {
  return effect.some(({ path, canonicalPath = path, spelling }) => {
    const pattern = widestPattern(rule);
    const spelled = spelling === undefined ? pattern : parsePattern(respelled(spelling, pattern.key));
    return commonPath(spelled, parsePattern(canonicalPath)) !== undefined;
  });
}

export function isTemplated({ template }: PathRule): boolean {
  return template.some((part) => typeof part !== "string");
}
