/** Steps that change users, entities, groups and the auth method. */

import { present } from "@strongroom/runtime";
import fc from "fast-check";
import { DEFAULT, setEnd } from "../rules/origin.ts";
import type { Deleted, Entity, Group, State } from "../rules/state.ts";
import { isRefused, purge } from "../rules/trash.ts";
import { Violation } from "../violation.ts";
import type { World } from "../world.ts";
import { administer, type Change } from "./administration.ts";
import { noteDeleted } from "./deletions.ts";
import { TOOLS } from "./powers.ts";
import {
  defineStep,
  hasEntity,
  homeIsOpen,
  isUser,
  JOB,
  PERSON,
  SOME_POLICIES,
  type StepKind,
  USER,
  USERS,
} from "./step.ts";
import { endAccess, endLogins } from "./tokens.ts";

const METHOD = { path: "userpass" };
const USER_PATH = "auth/userpass/users/";
const GROUP = fc.constantFrom("staff", "admins");

export async function writeUser(world: World, username: string, own: readonly string[]): Promise<void> {
  const policies = [...own, TOOLS];
  await administer(world, "user", { names: { username }, body: { password: "pw", token_policies: policies } });
  world.state.users.set(username, { policies: [...policies, DEFAULT] });
}

/** `users` are the names of aliases. Those without an entity are left out. */
export async function writeGroup(
  world: World,
  name: string,
  { policies, users }: { readonly policies: readonly string[]; readonly users: readonly string[] },
  settings: object = {},
): Promise<void> {
  const { entities, groups } = world.state;
  const members = [...new Set(users.flatMap((user) => entities.get(user) ?? []))];
  const known = groups.get(name)?.id;
  const body = { policies, member_entity_ids: members.map(({ id }) => id), ...settings };
  const { id = known } = await administer(world, "group", { names: { name, id: known }, body });
  groups.set(name, { id: id as string, policies, members });
}

export function entityOf({ state }: World, user: string): Entity {
  return present(state.entities.get(user), "the user has logged in");
}

export async function setPolicies(world: World, user: string, policies: readonly string[]): Promise<void> {
  (await changeEntity(world, user, { body: { policies } })).policies = policies;
}

export function noteLeavers({ state }: World): void {
  for (const [alias, { isDisabled, wasOffboarded }] of state.entities) {
    if (!isDisabled) state.leavers.delete(alias);
    else if (wasOffboarded) state.leavers.add(alias);
  }
}

/** Several kinds of steps disable an entity. */
export const ENABLE_ENTITY: StepKind = defineStep("enable entity", {
  weight: 16,
  args: { user: PERSON },
  applies: (world, { user }) => homeIsOpen(world) && world.state.entities.get(user)?.isDisabled === true,
  async run(world, { user }) {
    const entity = await changeEntity(world, user, { body: { disabled: false } });
    entity.isDisabled = false;
    delete entity.wasOffboarded;
    noteLeavers(world);
  },
});

export const PEOPLE_STEPS: readonly StepKind[] = [
  defineStep("write user", {
    weight: 6,
    args: { user: USER, policies: fc.oneof(fc.constant(["p1"]), SOME_POLICIES) },
    applies: homeIsOpen,
    run: (world, { user, policies }) => writeUser(world, user, policies),
  }),
  defineStep("delete user", {
    weight: 3,
    withdraws: true,
    args: { user: USER },
    applies: homeIsOpen,
    async run(world, { user }) {
      await administer(world, "user", { action: "delete", names: { username: user } });
      const deleted = world.state.users.get(user);
      if (deleted) await noteDeleted(world, USER_PATH + user, { kind: "user", name: user, user: deleted });
      world.state.users.delete(user);
      endLogins(world, user);
    },
  }),
  defineStep("set policies of entity", {
    weight: 3,
    args: { user: PERSON, policies: SOME_POLICIES },
    applies: hasEntity,
    run: (world, { user, policies }) => setPolicies(world, user, policies),
  }),
  defineStep("disable entity", {
    weight: 2,
    withdraws: true,
    args: { user: PERSON },
    applies: hasEntity,
    async run(world, { user }) {
      (await changeEntity(world, user, { body: { disabled: true } })).isDisabled = true;
    },
  }),
  defineStep("delete entity", {
    weight: 1,
    withdraws: true,
    args: { user: PERSON },
    applies: hasEntity,
    async run(world, { user }) {
      const { state } = world;
      noteLeavers(world);
      const body = { entity_ids: [entityOf(world, user).id] };
      const entity = await changeEntity(world, user, { action: "delete", body });
      await noteDeleted(world, `identity/entity/id/${entity.id}`, deletedEntity(state, entity));
      Object.assign(entity, { isDeleted: true, policies: [] });
      for (const group of allGroups(state)) group.members = group.members.filter((each) => each !== entity);
      for (const [alias, each] of state.entities) {
        if (each !== entity) continue;
        state.entities.delete(alias);
        if (alias === JOB || !entity.isDisabled || state.users.has(alias)) continue;
        state.leavers.delete(alias);
        purge(state, USER_PATH + alias);
      }
      await judgeRefusals(world);
      setEnd(state, entity, state.nowMs);
    },
  }),
  defineStep("write group", {
    weight: 4,
    args: { group: GROUP, policies: SOME_POLICIES, users: fc.subarray([...USERS, JOB]) },
    applies: homeIsOpen,
    run: (world, { group, ...settings }) => writeGroup(world, group, settings),
  }),
  defineStep("delete group", {
    weight: 2,
    withdraws: true,
    args: { name: GROUP },
    applies: (world, { name }) => homeIsOpen(world) && world.state.groups.has(name),
    async run(world, { name }) {
      const group = present(world.state.groups.get(name), "the group exists");
      await administer(world, "group", { action: "delete", names: { name, id: group.id } });
      const shares = world.state.shares.filter(({ holder }) => holder === name);
      await noteDeleted(world, `identity/group/id/${group.id}`, { kind: "group", name, group, shares });
      world.state.groups.delete(name);
      world.state.shares = world.state.shares.filter(({ holder }) => holder !== name);
    },
  }),
  defineStep("replace auth method", {
    weight: 1,
    withdraws: true,
    args: {},
    applies: homeIsOpen,
    async run(world) {
      await disableMethod(world);
      await administer(world, "auth method", { names: METHOD, body: { type: "userpass" } });
      for (const user of USERS) await writeUser(world, user, ["p1"]);
      await judgeRefusals(world);
    },
  }),
];

export async function disableMethod(world: World): Promise<void> {
  const { state } = world;
  await world.cluster.sweepDuring(administer(world, "auth method", { action: "delete", names: METHOD }));
  endAccess(world, ({ user }) => user !== undefined);
  state.invitation = undefined;
  // The guests were users of this method.
  state.inviters.length = 0;
  const method = {
    users: new Map(state.users),
    entities: new Map([...state.entities].filter(([alias]) => isUser(alias))),
    leavers: new Set([...state.leavers].filter(isUser)),
  };
  for (const user of USERS) for (const names of [state.users, state.entities, state.leavers]) names.delete(user);
  state.formerMethods = [method, ...state.formerMethods];
  // The model restores users and entities only into the mount that they were deleted from.
  state.trash = state.trash.filter(({ kind }) => kind !== "user" && kind !== "entity");
  await noteDeleted(world, "sys/auth/userpass", { kind: "auth method", method });
}

/** Throws `Violation` if a user logs in whose name the model refuses. */
export async function judgeRefusals(world: World): Promise<void> {
  for (const user of USERS.filter((each) => world.state.users.has(each) && isRefused(world.state, each))) {
    const login = { token: null, body: { password: "pw" } };
    if ((await world.ask("update", `${world.home}auth/userpass/login/${user}`, login)).result)
      throw new Violation(`${user} logs in, although that name is refused`);
  }
}

function deletedEntity(state: State, entity: Entity): Deleted {
  const aliases = [...state.entities].flatMap(([alias, each]) => (each === entity ? alias : []));
  const groupIds = allGroups(state).flatMap(({ id, members }) => (members.includes(entity) ? id : []));
  return { kind: "entity", entity, aliases, policies: entity.policies, groupIds };
}

export function allGroups({ groups, trash }: State): readonly Group[] {
  return [...groups.values(), ...trash.flatMap((each) => (each.kind === "group" ? each.group : []))];
}

async function changeEntity(world: World, user: string, change: Omit<Change, "names">): Promise<Entity> {
  const entity = entityOf(world, user);
  const { name } = await world.operate("read", `${world.home}identity/entity/id/${entity.id}`);
  await administer(world, "entity", { ...change, names: { id: entity.id, name: name as string } });
  return entity;
}
