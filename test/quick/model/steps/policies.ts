/** Steps that write, delete and restore policies. */

import fc from "fast-check";
import { APPROVERS } from "../rules/access.ts";
import { type Capability, policyText, type Rule } from "../rules/policy.ts";
import type { World } from "../world.ts";
import { WRITES } from "../writes.ts";
import { administer } from "./administration.ts";
import { noteDeleted } from "./deletions.ts";
import { defineStep, homeIsOpen, POLICY, type StepKind } from "./step.ts";

const LEVELS = {
  all: ["create", "read", "update", "patch", "delete", "list", "recover"],
  write: ["create", "update", "patch", "delete", "recover"],
  read: ["read", "list"],
  gated: ["create", "read", "update", "patch", "delete", "list", "recover"],
  "gated writes": ["create", "read", "update", "patch", "delete", "list", "recover"],
  deny: ["deny"],
} as const satisfies Record<string, readonly Capability[]>;

const GATED: Partial<Record<keyof typeof LEVELS, readonly Capability[]>> = {
  gated: ["read"],
  "gated writes": ["create", "update", "patch"],
};

type Grants = Readonly<Record<string, keyof typeof LEVELS>>;

export const GENEROUS: Grants = { "secret/data/*": "all", "secret/metadata/*": "all", "plain/*": "all" };

/** Shorter than the step `wait`, so that the policy ends within the next one. */
const TTL_SECONDS = 20;

export const PATTERN = fc.constantFrom(
  ...["*", "app/*", "app/db", "app/deep/*", "misc/*"].map((each) => `secret/data/${each}`),
  ...["*", "app/*", "app/deep/*"].map((each) => `secret/metadata/${each}`),
  "plain/*",
);

export async function writePolicy(world: World, name: string, grants: Grants): Promise<void> {
  await writeRules(world, name, rulesOf(world, grants));
}

export const POLICY_STEPS: readonly StepKind[] = [
  defineStep("grant everything", {
    weight: 6,
    args: { name: POLICY },
    applies: homeIsOpen,
    run: (world, { name }) => writePolicy(world, name, GENEROUS),
  }),
  defineStep("grant with exceptions", {
    weight: 6,
    args: {
      name: POLICY,
      except: fc.dictionary(PATTERN, fc.constantFrom("deny", "write", "read", "all"), { minKeys: 1, maxKeys: 3 }),
    },
    applies: homeIsOpen,
    run: (world, { name, except }) => writePolicy(world, name, { ...GENEROUS, ...except }),
  }),
  defineStep("withdraw list", {
    weight: 5,
    withdraws: true,
    args: { folder: fc.constantFrom("", "app/", "app/deep/"), level: fc.constantFrom("deny", "write") },
    applies: homeIsOpen,
    run: (world, { folder, level }) => writePolicy(world, "p1", { ...GENEROUS, [`secret/metadata/${folder}*`]: level }),
  }),
  defineStep("delete policy", {
    weight: 2,
    withdraws: true,
    args: { name: POLICY },
    applies: homeIsOpen,
    async run(world, { name }) {
      const { state } = world;
      await administer(world, "policy", { action: "delete", names: { name } });
      const [versions = [], endMs = Infinity] = [state.policyVersions.get(name), state.policyEnds.get(name)];
      if (state.rulesOf(name) !== undefined)
        await noteDeleted(world, `sys/policies/acl/${name}`, { kind: "policy", name, versions, endMs });
      state.policies.delete(name);
    },
  }),
  defineStep("grant for a time", {
    weight: 3,
    withdraws: true,
    args: { name: POLICY, except: fc.dictionary(PATTERN, fc.constant("deny"), { maxKeys: 1 }) },
    applies: homeIsOpen,
    async run(world, { name, except }) {
      await writeRules(world, name, rulesOf(world, { ...GENEROUS, ...except }), { ttl: TTL_SECONDS });
      world.state.policyEnds.set(name, world.state.nowMs + 1000 * TTL_SECONDS);
    },
  }),
  defineStep("roll back policy", {
    weight: 3,
    args: { name: POLICY, back: fc.nat(2) },
    applies: (world, { name, back }) => homeIsOpen(world) && back < (world.state.policyVersions.get(name)?.length ?? 0),
    async run(world, { name, back }) {
      const versions = world.state.policyVersions.get(name) ?? [];
      const cas = world.state.rulesOf(name) === undefined ? -1 : versions.length;
      // The server refuses the write unless that version has this text.
      await writeRules(world, name, versions.at(-1 - back) ?? [], { cas, restored_from: versions.length - back });
    },
  }),
];

export async function writeRules(
  world: World,
  name: string,
  rules: readonly Rule[],
  fields: object = {},
): Promise<void> {
  const { state } = world;
  const body = { policy: policyText(rules), ...fields };
  const through = Object.keys(fields).length > 0 ? WRITES.policy : undefined;
  await administer(world, "policy", { names: { name }, body, through });
  const continues = state.rulesOf(name) !== undefined || "restored_from" in fields;
  state.policyVersions.set(name, [...((continues && state.policyVersions.get(name)) || []), rules]);
  state.policies.set(name, rules);
  state.policyEnds.delete(name);
}

export function rulesOf(world: World, grants: Grants): readonly Rule[] {
  return Object.entries(grants).map(([pattern, level]) => ({
    ...inPlace(world, pattern, LEVELS[level]),
    gate: GATED[level] && { approvers: APPROVERS, capabilities: GATED[level] },
  }));
}

/** A policy names the paths of a namespace below its own with that namespace. */
export function inPlace({ home, place }: World, pattern: string, capabilities: readonly Capability[]): Rule {
  return { pattern: place.slice(home.length) + pattern, capabilities };
}
