/** Mutants of the decisions about turns, and about who sees and resumes a rollout, and about when a rotation is finished. */

import { type Mutant, mutantsOf } from "./mutant.ts";

const unit = (name: string) => ({
  file: `packages/system/src/consumers/${name}.ts`,
  test: "packages/system/src/consumers/rollouts.test.ts",
});

/** The model of a fleet must notice these from its random steps alone. */
const inFleet = (file: string) => ({ file: `packages/${file}.ts`, test: "test/quick/fleet/fleet.test.ts" });

export const ROLLOUT_MUTANTS: readonly Mutant[] = [
  ...mutantsOf(inFleet("system/src/consumers/verdict"), [
    ["old-readers-ignored", "the answer is yes while a reader has an old version", "readers(old, ", "readers(0, "],
    ["failed-turn-ignored", "the answer is yes after a failed turn", 'turn === "failed"', "false"],
  ]),
  ...mutantsOf(inFleet("system/src/consumers/survey"), [
    ["lagging-follower-ignored", "the answer is yes while a follower is behind", "lagging.push(pathOf(secret));"],
    ["readers-of-followers-ignored", "a reader of a follower is missed", "followers.get(read.path)", "undefined"],
  ]),
  ...mutantsOf(inFleet("system/src/consumers/consumer-reports"), [
    ["processes-share-report", "the last process of a name speaks for all", "...process,", ""],
  ]),
  ...mutantsOf(inFleet("logical/src/consumers"), [
    [
      "silent-report-dropped",
      "a consumer that is cut off for a day no longer counts",
      "if (stopped) return reportedMs",
      "if (stopped || reportedMs + KEPT_MS <= nowMs) return reportedMs",
    ],
  ]),
  ...mutantsOf(inFleet("delivery/src/reports"), [
    [
      "single-read-unreported",
      "a program hides behind the report of another with its token",
      "if (name === undefined) return;",
      "if (name === undefined || this.#options.follows === false) return;",
    ],
  ]),
  ...mutantsOf(inFleet("delivery/src/reading"), [
    [
      "start-takes-newest",
      "a new instance takes a bad value without a turn",
      "this.#parts.start()?.choose(source, newest)",
      "undefined",
    ],
  ]),
  ...mutantsOf(inFleet("delivery/src/rollout/rollout"), [
    ["urgent-change-takes-all", "a bad value comes with the next lease", "each.changesMoreThan(endMs)", "false"],
  ]),
  ...mutantsOf({ ...unit("healthy-versions"), test: "packages/system/src/consumers/healthy-versions.test.ts" }, [
    [
      "group-records-any-secret",
      "a member makes an operator roll back a secret that it may not read",
      "secrets.readable(",
      "secrets.find(",
    ],
  ]),
  ...mutantsOf(unit("own-group"), [
    [
      "groups-shared-by-identities",
      "a token holds up the group of another identity",
      "identityOf(token);",
      '{ key: "all", name: "" };',
    ],
  ]),
  ...mutantsOf(unit("turns"), [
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
