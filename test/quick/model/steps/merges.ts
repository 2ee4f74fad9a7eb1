/** Steps that merge entities. The policies of an entity end with it, but no restriction may end that way. */

import fc from "fast-check";
import { endOfToken } from "../rules/access.ts";
import { membershipsOf, policiesOf, rulesOf, setEnd } from "../rules/origin.ts";
import type { Rule } from "../rules/policy.ts";
import type { Entity, State } from "../rules/state.ts";
import { Violation } from "../violation.ts";
import type { World } from "../world.ts";
import { administer, attempt } from "./administration.ts";
import { entityOf, noteLeavers, setPolicies } from "./people.ts";
import { defineStep, hasEntity, JOB, PERSON, type StepKind, USERS } from "./step.ts";

const NEW = "a new entity";

export const MERGE_STEPS: readonly StepKind[] = [
  defineStep("give entity a policy", {
    weight: 5,
    args: { user: PERSON, name: fc.constantFrom("p1", "p2", "p2") },
    applies: hasEntity,
    run: (world, { user, name }) => setPolicies(world, user, [name]),
  }),
  defineStep("merge entity", {
    weight: 8,
    args: { user: PERSON, into: fc.constantFrom(NEW, NEW, NEW, JOB, ...USERS) },
    applies: (world, args) =>
      hasEntity(world, args) && world.state.entities.get(args.into) !== entityOf(world, args.user),
    async run(world, { user, into }) {
      const { state } = world;
      const [from, to] = [entityOf(world, user), state.entities.get(into) ?? (await newEntity(world))];
      const body = {
        from_entity_ids: [from.id],
        to_entity_id: to.id,
        conflicting_alias_ids_to_keep: await aliasesOf(world, to),
      };
      const { result, text } = await attempt(world, "merge", { names: {}, body });
      const lost = lostRules(state, from, to);
      const [liftsGate, liftsDeny] = [
        lost.some(({ gate }) => gate),
        lost.some(({ capabilities }) => capabilities.includes("deny")),
      ];
      const isForbidden = liftsGate || liftsDeny || (from.isDisabled && !to.isDisabled);
      if (result === undefined && !isForbidden)
        throw new Violation(`a merge is refused, although the model permits it: ${text}`);
      if (result !== undefined && isForbidden)
        throw new Violation(`a merge lifts a ${liftsGate ? "gate" : "restriction"}`);
      if (liftsGate) world.tally.reached("a merge is refused because it would lift a gate");
      if (isForbidden) return;
      const moved = membershipsOf(state, from);
      if (state.tokens.some((token) => token.bounds.some((each) => moved.includes(each)) && !endOfToken(state, token)))
        world.tally.reached("a merge moves a membership that a token depends on");
      noteLeavers(world);
      merge(state, from, to);
    },
  }),
];

async function newEntity(world: World): Promise<Entity> {
  const id = (await administer(world, "entity", { names: { id: undefined, name: undefined } }))["id"] as string;
  return { id, ids: [id], policies: [], isDisabled: false, isDeleted: false };
}

async function aliasesOf(world: World, { id }: Entity): Promise<readonly string[]> {
  const { aliases } = await world.operate("read", `${world.home}identity/entity/id/${id}`);
  return (aliases as readonly { readonly id: string }[]).map((alias) => alias.id);
}

/** Returns the rules that the tokens of `from` would no longer meet. */
function lostRules(state: State, from: Entity, to: Entity): readonly Rule[] {
  const groups = [...state.groups.values()].filter(({ members }) => members.includes(from));
  const kept = [...policiesOf(state, { entity: to, policies: [] }), ...groups.flatMap(({ policies }) => policies)];
  return rulesOf(
    state,
    from.policies.filter((name) => !kept.includes(name)),
  ).filter(({ adds }) => !adds);
}

/** Of two aliases on one mount, that of `to` stays. */
function merge(state: State, from: Entity, to: Entity): void {
  const hasUser = [...state.entities].some(([alias, entity]) => alias !== JOB && entity === to);
  for (const [alias, entity] of state.entities) {
    if (entity !== from) continue;
    if (alias !== JOB && hasUser) state.entities.delete(alias);
    else state.entities.set(alias, to);
  }
  for (const { entities } of state.formerMethods) {
    const isKnown = [...entities.values()].includes(to);
    for (const [alias, entity] of entities) if (entity === from && !isKnown) entities.set(alias, to);
    for (const [alias, entity] of entities) if (entity === from) entities.delete(alias);
  }
  for (const each of [...state.tokens, ...state.memberships]) if (each.entity === from) each.entity = to;
  for (const group of state.groups.values()) group.members = group.members.map((each) => (each === from ? to : each));
  const ends = membershipsOf(state, to).map(({ endMs }) => endMs);
  if (ends.length > 0) setEnd(state, to, Math.max(...ends));
  to.ids.push(...from.ids);
}
