/** Steps that lock and seal namespaces, and seal the server. */

import fc from "fast-check";
import type { World } from "../world.ts";
import { wait } from "./cluster.ts";
import { defineStep, type StepKind } from "./step.ts";

const NAMESPACE = fc.constantFrom("team/", "team/app/");
const TEAM = "sys/namespaces/team";

/** The key shares of the namespace `team/`. */
class TeamShares {
  keys: readonly string[] = [];
}

export async function createTeam(world: World): Promise<void> {
  const created = await world.operate("update", TEAM, { seal: 'seal "shamir" { shares = 2, threshold = 2 }' });
  world.part(TeamShares).keys = created["key_shares"] as string[];
  await unsealTeam(world);
}

const isUp = ({ state }: World): boolean => !state.isServerSealed;

export const LOCK_STEPS: readonly StepKind[] = [
  defineStep("lock", {
    weight: 4,
    withdraws: true,
    args: { namespace: NAMESPACE },
    applies: (world, { namespace }) => world.isOpen(namespace),
    run: (world, { namespace }) => lock(world, namespace),
  }),
  defineStep("wait under a lock", {
    weight: 7,
    args: { namespace: NAMESPACE },
    applies: (world) => world.isOpen("team/app/"),
    async run(world, { namespace }) {
      await lock(world, namespace);
      await wait(world);
      await world.judge();
      await unlock(world);
    },
  }),
  defineStep("unlock", {
    weight: 16,
    args: {},
    applies: (world) => isUp(world) && world.state.locked.size > 0 && world.state.sealed.size === 0,
    run: unlock,
  }),
];

export const SEAL_STEPS: readonly StepKind[] = [
  defineStep("seal namespace", {
    weight: 2,
    withdraws: true,
    args: {},
    applies: (world) => world.isOpen("team/"),
    async run(world) {
      await world.operate("update", `${TEAM}/seal`, {});
      world.state.sealed.add("team/");
    },
  }),
  defineStep("unseal namespace", {
    weight: 16,
    args: {},
    applies: (world) => isUp(world) && world.state.sealed.size > 0,
    run: unsealTeam,
  }),
  defineStep("seal server", {
    weight: 3,
    withdraws: true,
    args: {},
    applies: isUp,
    async run(world) {
      for (const node of world.cluster.nodes) await node.call("update", "sys/seal");
      world.state.isServerSealed = true;
    },
  }),
  defineStep("unseal server", {
    weight: 16,
    args: {},
    applies: (world) => !isUp(world),
    async run(world) {
      for (const node of world.cluster.nodes) await node.unseal();
      world.state.isServerSealed = false;
      // Only the nodes' memory had the key of the namespace, and they may have wiped it.
      await world.operate("update", `${TEAM}/seal`, {});
      if (world.state.sealed.size === 0) await unsealTeam(world);
    },
  }),
];

async function lock(world: World, namespace: string): Promise<void> {
  await world.operate("update", `sys/namespaces/api-lock/lock/${namespace.slice(0, -1)}`, {});
  world.state.locked.add(namespace);
}

async function unlock(world: World): Promise<void> {
  for (const namespace of [...world.state.locked].sort()) {
    await world.operate("update", `sys/namespaces/api-lock/unlock/${namespace.slice(0, -1)}`, {});
  }
  world.state.locked.clear();
}

async function unsealTeam(world: World): Promise<void> {
  for (const key of world.part(TeamShares).keys) await world.operate("update", `${TEAM}/unseal`, { key });
  world.state.sealed.delete("team/");
}
