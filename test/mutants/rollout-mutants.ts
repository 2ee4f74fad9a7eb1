/** Mutants of the decisions about turns, and about who sees and resumes a rollout. */

import { type Mutant, mutantsOf } from "./mutant.ts";

const unit = (name: string) => ({
  file: `packages/system/src/rollouts/${name}.ts`,
  test: "packages/system/src/rollouts/rollouts.test.ts",
});

export const ROLLOUT_MUTANTS: readonly Mutant[] = [
  ...mutantsOf(unit("turns"), [
    [
      "groups-shared-by-identities",
      "a token holds up the group of another identity",
      "identityOf(token);",
      '{ key: "all", name: "" };',
    ],
    ["turn-after-failure", "an instance gets a turn in a stopped rollout", "!isStopped && "],
  ]),
  ...mutantsOf(unit("rollouts"), [
    [
      "rollouts-shown-to-all",
      "any token lists the groups",
      '"rollouts",\n    access: "policy"',
      '"rollouts",\n    access: "authenticated"',
    ],
    [
      "rollout-resumed-by-all",
      "any token resumes a rollout",
      'resume",\n    access: "policy"',
      'resume",\n    access: "authenticated"',
    ],
  ]),
  ...mutantsOf(unit("stopped-source"), [
    [
      "stopped-rollouts-shown-to-all",
      "any token sees a stopped rollout in sys/expiring",
      '!viewer.may("read", ',
      'false && viewer.may("read", ',
    ],
  ]),
];
