/** Counts the outcomes of the steps, and what the invariants had to check. Steps that are refused prove little. */

import type { Check } from "./invariants.ts";
import type { StepKind } from "./steps/step.ts";
import type { Outcome } from "./team.ts";

const OUTCOMES: readonly Outcome[] = ["done", "held", "refused", "skipped"];
const CHECKS: readonly Check[] = [
  "a follower has the value of its source",
  "the log has a protected change",
  "a known value is due",
  "a search names a reader",
  "a search names a writer",
];
/** Of the steps of a kind that find something to act on, at least this share must be done or held. */
const ACCEPTED_MIN = 1 / 4;

export class Tally {
  steps = 0;
  readonly #counts = new Map<string, number>();

  step(kind: string, outcome: Outcome): void {
    if (outcome !== "skipped") this.steps++;
    this.#add(`${kind} ${outcome}`);
  }

  check(check: Check): void {
    this.#add(check);
  }

  /** Describes each kind of step that seldom succeeds, and each invariant that had nothing to check. */
  gaps(kinds: readonly StepKind[]): readonly string[] {
    const isRare = ({ kind }: StepKind): boolean => {
      const [done = 0, held = 0, refused = 0] = OUTCOMES.map((outcome) => this.#of(`${kind} ${outcome}`));
      return done === 0 || done + held < (done + held + refused) * ACCEPTED_MIN;
    };
    return [
      ...kinds.filter(isRare).map(({ kind }) => `seldom succeeds: ${kind}`),
      ...CHECKS.filter((check) => this.#of(check) === 0).map((check) => `never checked: ${check}`),
    ];
  }

  lines(kinds: readonly StepKind[]): readonly string[] {
    const row = (title: string, cells: readonly unknown[]): string =>
      title.padEnd(24) + cells.map((cell) => String(cell).padStart(9)).join("");
    const countsOf = (kind: string): number[] => OUTCOMES.map((outcome) => this.#of(`${kind} ${outcome}`));
    return [
      row("step", OUTCOMES),
      ...kinds.map(({ kind }) => row(kind, countsOf(kind))),
      ...CHECKS.map((check) => `${this.#of(check)} times ${check}`),
    ];
  }

  #add(name: string): void {
    this.#counts.set(name, this.#of(name) + 1);
  }

  #of(name: string): number {
    return this.#counts.get(name) ?? 0;
  }
}
