/** Steps that restore what other steps have deleted. The oracles then judge all access by the model's rules. */

import { present } from "@strongroom/runtime";
import fc from "fast-check";
import type { Method, State, Trashed } from "../rules/state.ts";
import { mayRestore } from "../rules/trash.ts";
import { Violation } from "../violation.ts";
import type { World } from "../world.ts";
import { administer } from "./administration.ts";
import { noteDeleted } from "./deletions.ts";
import { allGroups, disableMethod, judgeRefusals } from "./people.ts";
import { APP_ROLE, AppRole, logInWith, ROLE_NAMES } from "./secret-ids.ts";
import { defineStep, homeIsOpen, type StepKind, USERS } from "./step.ts";

export const TRASH_STEPS: readonly StepKind[] = [
  defineStep("restore", {
    weight: 16,
    args: { back: fc.nat(2) },
    applies: (world, { back }) => homeIsOpen(world) && back < world.state.trash.length,
    run: (world, { back }) => restore(world, present(world.state.trash.at(-1 - back), "there are that many")),
  }),
  defineStep("delete role", {
    weight: 4,
    args: {},
    applies: (world) => homeIsOpen(world) && world.state.roles.has(APP_ROLE),
    async run(world) {
      const { state } = world;
      await administer(world, "role", { action: "delete", names: ROLE_NAMES });
      const [roleId = "", entity] = [world.part(AppRole).roleId, state.entities.get(APP_ROLE)];
      await noteDeleted(world, APP_ROLE, { kind: "role", roleId, entity, secretIds: state.secretIds });
      for (const token of state.tokens) if (token.role === APP_ROLE) token.isLoggedOut = true;
      state.roles.delete(APP_ROLE);
      state.entities.delete(APP_ROLE);
      state.secretIds = [];
    },
  }),
];

async function restore(world: World, trashed: Trashed): Promise<void> {
  const { state, tally } = world;
  if (trashed.kind === "auth method") await disableMethod(world);
  const body = { id: trashed.id };
  const { result, text } = await world.ask("update", `${world.home}sys/trash/restore/${trashed.path}`, { body });
  if ((result !== undefined) !== mayRestore(state, trashed))
    throw new Violation(`the model disagrees with the restore of ${trashed.path}: ${text}`);
  if (result !== undefined || trashed.isPurged) state.trash = state.trash.filter((each) => each !== trashed);
  if (result === undefined) return tally.reached("a restore is refused");
  putBack(world, trashed);
  tally.reached("an object returns from the trash");
  await judgeRefusals(world);
  for (const secretId of trashed.kind === "role" ? world.part(AppRole).made : []) {
    // A login would make a token that the model does not know.
    if (!state.secretIds.includes(secretId) && (await logInWith(world, secretId)).result !== undefined)
      throw new Violation("an ended secret ID has returned with its role");
  }
}

function putBack(world: World, trashed: Trashed): void {
  const { state } = world;
  switch (trashed.kind) {
    case "policy":
      state.policies.set(trashed.name, trashed.versions.at(-1) ?? []);
      state.policyVersions.set(trashed.name, trashed.versions);
      state.policyEnds.set(trashed.name, trashed.endMs);
      return;
    case "user":
      state.users.set(trashed.name, trashed.user);
      return;
    case "group":
      state.groups.set(trashed.name, trashed.group);
      state.shares = [...state.shares, ...trashed.shares];
      return;
    case "entity":
      putEntityBack(state, trashed);
      return;
    case "role":
      world.part(AppRole).roleId = trashed.roleId;
      state.roles.add(APP_ROLE);
      state.secretIds = trashed.secretIds;
      if (trashed.entity !== undefined) state.entities.set(APP_ROLE, trashed.entity);
      return;
    case "auth method":
      putMethodBack(state, trashed.method);
  }
}

function putEntityBack(state: State, { entity, aliases, policies, groupIds }: Trashed & { kind: "entity" }): void {
  Object.assign(entity, { isDeleted: false, policies });
  for (const alias of aliases) state.entities.set(alias, entity);
  for (const token of state.tokens) if (token.entity === entity) token.isLoggedOut = true;
  for (const group of allGroups(state))
    if (groupIds.includes(group.id)) group.members = [...new Set([...group.members, entity])];
}

function putMethodBack(state: State, method: Method): void {
  state.formerMethods = state.formerMethods.filter((each) => each !== method);
  for (const name of USERS) {
    const [user, entity] = [method.users.get(name), method.entities.get(name)];
    if (user !== undefined) state.users.set(name, user);
    if (entity !== undefined) state.entities.set(name, entity);
    if (method.leavers.has(name)) state.leavers.add(name);
  }
}
