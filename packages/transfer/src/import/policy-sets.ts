/** The distinct sets of policies in which the rules of the source's policies meet. */
import { DEFAULT_POLICY } from "@strongroom/policy";
import { type AccessModel, policiesOf, policyPath } from "./access-model.ts";
import type { Inventory } from "./inventory.ts";
import type { Item } from "./kind.ts";
import { loginsOf, meetingsOf } from "./subjects.ts";
import { POLICY } from "./system-kinds.ts";

/** The paths of policies. */
type PolicySet = readonly string[];

/**
 * Returns the set of each login and of each identity. Two rules affect each other only on a path that both match. So where an
 * identity uses a login, only those of its policies are added that may share a path with the login's.
 */
export function policySetsOf(model: AccessModel, from: Inventory): readonly PolicySet[] {
  const heldBy = (principal: Item): PolicySet => model.withGroups([principal]).flatMap(policiesOf);
  const selected = model.principals().filter((principal) => principal.selected);
  const sets = [...loginsOf(from).map(policiesOf), ...selected.map(heldBy)];
  const neighbours = new Neighbours(model);
  for (const { logins, members } of meetingsOf(model, from)) {
    const held = distinct(members.map(({ principal }) => heldBy(principal)));
    // Nearly each login has `default`, which therefore meets each identity's policies once, and not once for each login.
    const defaultPath = policyPath(logins[0]?.namespace ?? "", DEFAULT_POLICY);
    const given = distinct(logins.map(policiesOf));
    if (given.some((own) => own.includes(defaultPath))) for (const set of held) sets.push([defaultPath, ...set]);
    for (const own of given) {
      const near = new Set(own.flatMap((path) => (path === defaultPath ? [] : neighbours.of(path))));
      for (const set of distinct(held.map((each) => each.filter((path) => near.has(path)))))
        sets.push([...own, ...set]);
    }
  }
  return distinct(sets);
}

export function distinct(sets: readonly PolicySet[]): readonly PolicySet[] {
  const sorted = sets.filter((set) => set.length > 0).map((set) => [...new Set(set)].sort());
  return [...new Map(sorted.map((set) => [set.join("\n"), set])).values()];
}

/** Finds the policies whose rules may share a path with a policy's, by the text before each rule's first wildcard or template. */
class Neighbours {
  readonly #prefixes: ReadonlyMap<string, readonly string[]>;
  readonly #found = new Map<string, readonly string[]>();

  constructor(model: AccessModel) {
    // A list is also judged by the folder's path without the slash.
    const prefixesOf = ({ path, namespace }: Item): readonly string[] =>
      (model.policy(path)?.rules ?? []).map(({ pattern }) => namespace + (pattern.split(/\/?[*+{]/)[0] ?? ""));
    this.#prefixes = new Map(model.all(POLICY).map((policy) => [policy.path, prefixesOf(policy)]));
  }

  of(path: string): readonly string[] {
    const own = this.#prefixes.get(path) ?? [];
    const isNear = (other: string): boolean =>
      own.some((prefix) => prefix.startsWith(other) || other.startsWith(prefix));
    return this.#found.getOrInsertComputed(path, () =>
      [...this.#prefixes].flatMap(([other, prefixes]) => (prefixes.some(isNear) ? other : [])),
    );
  }
}
