/** A kind of step, and the arguments that several kinds share. */

import fc from "fast-check";
import type { Person } from "../ledger.ts";
import { FOLDERS } from "../server.ts";
import type { Outcome, Team } from "../team.ts";

export interface Step {
  readonly kind: string;
  run(team: Team): Promise<Outcome>;
}

export interface StepKind {
  readonly kind: string;
  readonly weight: number;
  readonly arbitrary: fc.Arbitrary<Step>;
}

export const EDITOR = fc.constantFrom<Person>("ann", "ann", "bob");
export const PERSON = fc.constantFrom<Person>("admin", "ann", "ann", "bob");
/** Chooses among what exists when the step runs, so that few steps are in vain and each still runs after shrinking. */
export const INDEX = fc.nat(11);
export const KEY = fc.constantFrom("a", "b", "c", "d");
export const FOLDER = fc.constantFrom(...FOLDERS.slice(0, 2), ...FOLDERS);
export const VERSIONED_FOLDER = FOLDER.filter((folder) => !folder.startsWith("plain/"));
export const LEAF = fc.constantFrom("env", "db");

export function defineStep<Args extends object>(
  kind: string,
  weight: number,
  args: { readonly [Name in keyof Args]: fc.Arbitrary<Args[Name]> },
  run: (team: Team, args: Args) => Promise<Outcome>,
): StepKind {
  const drawn = fc.record(args) as fc.Arbitrary<Args>;
  return { kind, weight, arbitrary: drawn.map((each) => ({ kind, run: (team) => run(team, each) })) };
}

export function pick<T>(items: readonly T[], index: number): T | undefined {
  return items[index % items.length];
}
