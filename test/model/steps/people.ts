/** Steps that change users, entities, groups and the auth method. */

import { present } from "@strongroom/runtime";
import fc from "fast-check";
import type { Entity } from "../rules/state.ts";
import type { World } from "../world.ts";
import { TOOLS } from "./policies.ts";
import { defineStep, homeIsOpen, placeIsOpen, SOME_POLICIES, type StepKind, USER, USERS } from "./step.ts";
import { endAccess } from "./tokens.ts";

const GROUP = fc.constantFrom("staff", "admins");

export async function writeUser(world: World, user: string, own: readonly string[]): Promise<void> {
  const policies = [...own, TOOLS];
  await world.operate("update", `${world.home}auth/userpass/users/${user}`, {
    password: "pw",
    token_policies: policies,
  });
  world.state.users.set(user, { policies });
}

const hasEntity = (world: World, { user }: { readonly user: string }): boolean =>
  homeIsOpen(world) && world.state.entities.has(user);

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
      await world.operate("delete", `${world.home}auth/userpass/users/${user}`);
      world.state.users.delete(user);
    },
  }),
  defineStep("set policies of entity", {
    weight: 3,
    args: { user: USER, policies: SOME_POLICIES },
    applies: hasEntity,
    async run(world, { user, policies }) {
      (await changeEntity(world, user, { policies })).policies = policies;
    },
  }),
  defineStep("disable entity", {
    weight: 2,
    withdraws: true,
    args: { user: USER },
    applies: hasEntity,
    async run(world, { user }) {
      (await changeEntity(world, user, { disabled: true })).isDisabled = true;
    },
  }),
  defineStep("enable entity", {
    weight: 10,
    args: { user: USER },
    applies: (world, { user }) => homeIsOpen(world) && world.state.entities.get(user)?.isDisabled === true,
    async run(world, { user }) {
      (await changeEntity(world, user, { disabled: false })).isDisabled = false;
    },
  }),
  defineStep("delete entity", {
    weight: 1,
    withdraws: true,
    args: { user: USER },
    applies: hasEntity,
    async run(world, { user }) {
      const entity = entityOf(world, user);
      await world.operate("delete", `${world.home}identity/entity/id/${entity.id}`);
      entity.isDeleted = true;
      world.state.entities.delete(user);
    },
  }),
  defineStep("offboard", {
    weight: 1,
    withdraws: true,
    args: { user: USER },
    applies: (world, args) => hasEntity(world, args) && placeIsOpen(world),
    async run(world, { user }) {
      const entity = entityOf(world, user);
      await world.cluster.sweepDuring(world.operate("update", `${world.home}sys/offboard/${entity.id}`, {}));
      entity.isDisabled = true;
      endAccess(world, (token) => token.entity === entity);
    },
  }),
  defineStep("write group", {
    weight: 4,
    args: { group: GROUP, policies: SOME_POLICIES, users: fc.subarray([...USERS]) },
    applies: homeIsOpen,
    async run(world, { group, policies, users }) {
      const members = users.flatMap((user) => world.state.entities.get(user) ?? []);
      const body = { policies, member_entity_ids: members.map(({ id }) => id) };
      await world.operate("update", `${world.home}identity/group/name/${group}`, body);
      world.state.groups.set(group, { policies, members });
    },
  }),
  defineStep("delete group", {
    weight: 2,
    withdraws: true,
    args: { group: GROUP },
    applies: (world, { group }) => homeIsOpen(world) && world.state.groups.has(group),
    async run(world, { group }) {
      await world.operate("delete", `${world.home}identity/group/name/${group}`);
      world.state.groups.delete(group);
    },
  }),
  defineStep("replace auth method", {
    weight: 1,
    withdraws: true,
    args: {},
    applies: homeIsOpen,
    async run(world) {
      const mount = `${world.home}sys/auth/userpass`;
      await world.cluster.sweepDuring(world.operate("delete", mount));
      endAccess(world, ({ user }) => user !== undefined);
      world.state.entities.clear();
      await world.operate("update", mount, { type: "userpass" });
      for (const user of USERS) await writeUser(world, user, ["p1"]);
    },
  }),
];

function entityOf({ state }: World, user: string): Entity {
  return present(state.entities.get(user), "the user has logged in");
}

async function changeEntity(world: World, user: string, body: Record<string, unknown>): Promise<Entity> {
  const entity = entityOf(world, user);
  await world.operate("update", `${world.home}identity/entity/id/${entity.id}`, body);
  return entity;
}
