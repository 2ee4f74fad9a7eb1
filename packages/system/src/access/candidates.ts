/**
 * Finds the policies and shares that can reach a path, and from them the groups and entities that may hold such access. A
 * review then judges only their holders. The result may contain too many, and never too few.
 */
import { inNamespace, type Namespace } from "@strongroom/core/common";
import { type Entity, idsOf } from "@strongroom/core/identity";
import { overlapping } from "@strongroom/core/policies";
import { canonicalPolicyName, type LoginRole } from "@strongroom/logical";
import { DEFAULT_POLICY, type PathPattern, ROOT_POLICY } from "@strongroom/policy";
import type { Review } from "./review.ts";

/** The names of policies, and the IDs of groups and entities, by the kind of a share's holder. */
type Grantees = Readonly<Record<"policy" | "group" | "entity", Set<string>>>;

export class Candidates {
  readonly policies: ReadonlySet<string>;
  readonly groupIds: ReadonlySet<string>;
  /** The entities, a few at a time. */
  readonly entityPages: readonly (readonly Entity[])[];
  /** Includes the IDs of the entities that were merged into these. */
  readonly #entityIds: ReadonlySet<string>;
  readonly #aliasNames: ReadonlySet<string>;

  private constructor({ policy, group }: Grantees, entityPages: Candidates["entityPages"]) {
    const entities = entityPages.flat();
    this.policies = policy;
    this.groupIds = group;
    this.entityPages = entityPages;
    this.#entityIds = new Set(entities.flatMap(idsOf));
    this.#aliasNames = new Set(entities.flatMap(({ aliases }) => aliases.map(({ name }) => name.toLowerCase())));
  }

  /** Returns those whose rules may match a path of `scopes`. Undefined stands for all holders, also in place of `scopes`. */
  static async reaching(
    review: Review,
    home: Namespace,
    scopes: readonly PathPattern[] | undefined,
  ): Promise<Candidates | undefined> {
    if (scopes === undefined) return undefined;
    const { services, tx } = review;
    const grantees = granteesOf([ROOT_POLICY]);
    const policies = inNamespace(tx, home, () => services.policies.reaches(tx));
    for await (const { name } of overlapping(review.pacer, policies, scopes)) grantees.policy.add(name);
    const shares = inNamespace(tx, home, () => services.shares.reaches(tx));
    for await (const { holder } of overlapping(review.pacer, shares, scopes)) grantees[holder.kind].add(holder.id);
    return await Candidates.#holding(review, home, grantees);
  }

  /** Returns those that may hold a policy. Undefined stands for all holders. */
  static ofPolicy(review: Review, home: Namespace, name: string): Promise<Candidates | undefined> {
    return Candidates.#holding(review, home, granteesOf([name]));
  }

  static async #holding(review: Review, home: Namespace, grantees: Grantees): Promise<Candidates | undefined> {
    if (grantees.policy.has(DEFAULT_POLICY)) return undefined;
    const { services, tx } = review;
    await addGroups(review, home, grantees);
    const pages: Entity[][] = [];
    for await (const page of inNamespace(tx, home, () => services.identities.entities.pages(tx))) {
      const found = page.filter((entity) => isGrantee(entity, grantees));
      if (found.length > 0) pages.push(found);
    }
    return new Candidates(grantees, pages);
  }

  hasToken({ policies, entityId }: { readonly policies: readonly string[]; readonly entityId: string }): boolean {
    return this.#entityIds.has(entityId) || namesAny(policies, this.policies);
  }

  hasRole({ policies, alias, computesPolicies }: LoginRole): boolean {
    if (computesPolicies || namesAny(policies, this.policies)) return true;
    return alias !== undefined && this.#aliasNames.has(alias.name.toLowerCase());
  }
}

function granteesOf(policies: readonly string[]): Grantees {
  return { policy: new Set(policies), group: new Set(), entity: new Set() };
}

/** Adds the groups that have one of the policies, and then the member groups of all, at any depth. */
async function addGroups({ services, tx, pacer }: Review, home: Namespace, grantees: Grantees): Promise<void> {
  const memberships: { readonly parent: string; readonly id: string }[] = [];
  for await (const page of inNamespace(tx, home, () => services.identities.groups.pages(tx))) {
    for (const { id, policies, parentIds } of page) {
      if (namesAny(policies, grantees.policy)) grantees.group.add(id);
      for (const parent of parentIds) memberships.push({ parent, id });
    }
  }
  const members = Map.groupBy(memberships, ({ parent }) => parent);
  // A set's iterator also visits what is added meanwhile.
  for (const id of grantees.group) {
    for (const member of members.get(id) ?? []) grantees.group.add(member.id);
    await pacer.step();
  }
}

function isGrantee({ id, mergedIds, groupIds, policies }: Entity, grantees: Grantees): boolean {
  return (
    grantees.entity.has(id) ||
    mergedIds.some((each) => grantees.entity.has(each)) ||
    groupIds.some((each) => grantees.group.has(each)) ||
    namesAny(policies, grantees.policy)
  );
}

function namesAny(names: readonly string[], policies: ReadonlySet<string>): boolean {
  return names.some((name) => policies.has(name) || policies.has(canonicalPolicyName(name)));
}
