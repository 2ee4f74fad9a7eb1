/** The definition of a kind of step, and the small sets of names that steps choose from. */

import fc from "fast-check";
import type { World } from "../world.ts";

export interface Step {
  /** Its name and arguments. */
  readonly text: string;
  /** False if the step is skipped in this state. */
  applies(world: World): boolean;
  run(world: World): Promise<void> | void;
}

export interface StepKind {
  /** Its share of the steps of a run. */
  readonly weight: number;
  /** True if it takes access away. A run has only some of these kinds, since withdrawals hide each other. */
  readonly withdraws: boolean;
  readonly arbitrary: fc.Arbitrary<Step>;
}

interface Definition<A> {
  readonly weight: number;
  readonly withdraws?: true;
  readonly args: { readonly [K in keyof A]: fc.Arbitrary<A[K]> };
  applies?(world: World, args: NoInfer<A>): boolean;
  run(world: World, args: NoInfer<A>): unknown;
}

export function defineStep<A extends object>(name: string, definition: Definition<A>): StepKind {
  const arbitrary = fc.record<A>(definition.args).map((drawn): Step => {
    const args = drawn as A;
    return {
      text: `${name} ${JSON.stringify(args)}`,
      applies: (world) => definition.applies?.(world, args) ?? true,
      run: async (world) => void (await definition.run(world, args)),
    };
  });
  return { weight: definition.weight, withdraws: definition.withdraws ?? false, arbitrary };
}

/** An operator can change nothing in a namespace that is sealed or locked. */
export const homeIsOpen = (world: World): boolean => world.isOpen(world.home);
export const placeIsOpen = (world: World): boolean => world.isOpen(world.place);
export const hasEntity = (world: World, { user }: { readonly user: string }): boolean =>
  homeIsOpen(world) && world.state.entities.has(user);

export const USERS = ["ann", "bob"] as const;
export const isUser = (alias: string): boolean => USERS.some((user) => user === alias);
/** The alias of the entity that the token role `job` gives. */
export const JOB = "job";
export const POLICIES = ["p1", "p2", "p3"] as const;
export const KEYS = ["app/db", "app/deep/key", "misc/note"] as const;
/** The names under which clients keep their tokens. A login replaces the token of a slot. */
const SLOTS = ["t1", "t2", "t3"] as const;

export const USER = fc.constantFrom(...USERS);
export const PERSON = fc.constantFrom(...USERS, ...USERS, JOB);
/** Most tokens have `p1`. */
export const POLICY = fc.constantFrom("p1", ...POLICIES);
export const SOME_POLICIES = fc.subarray([...POLICIES]);
export const KEY = fc.constantFrom(...KEYS);
/** True for a client that also asks for what the model forbids. Most steps of that kind are skipped, since they change nothing. */
export const INSISTS = fc.constantFrom(false, false, false, true);
export const SLOT = fc.constantFrom(...SLOTS);
/** The stranger administers another namespace. */
export const CLIENT = fc.oneof({ weight: 15, arbitrary: SLOT }, { weight: 1, arbitrary: fc.constant("stranger") });
export const TOKEN_TYPE = fc.constantFrom("service", "service", "batch");
/** A token or lease of 100 seconds ends during a wait, never between two other steps. */
export const TTL_SECONDS = fc.constantFrom(86_400, 86_400, 100);
