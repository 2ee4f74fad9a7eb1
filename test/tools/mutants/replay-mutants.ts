/** Mutants of restores from an archived log. Each gives a wrong state, or promises one that is lost. */

import type { Mutant } from "./mutant.ts";

const replay = {
  file: "packages/cluster/src/offline/replay.ts",
  tests: ["test/quick/simulation/archive.test.ts"],
} as const;

const TIMELINES = ["test/quick/simulation/archive-timelines.test.ts"];

export const REPLAY_MUTANTS: readonly Mutant[] = [
  {
    ...replay,
    name: "replay-changed-entries",
    breaks: "entries are applied although they are not those that the segment's MAC covers",
    find: "if (!equalBytes(link, segment.after.chain)) {",
    replace: "if (false) {",
  },
  {
    ...replay,
    name: "replay-other-history",
    breaks: "a segment is applied to a state that it does not continue",
    find: "follows = equalBytes(link, chain);",
    replace: "follows = true;",
  },
  {
    file: "packages/cluster/src/proof/state-proof.ts",
    tests: ["apps/server/src/replay/restore-point.test.ts"],
    name: "replay-unverified",
    breaks: "a node is unsealed although no member has signed the log that it replayed",
    find: "    proveReplayedLog(evidence);\n",
    replace: "",
  },
  {
    file: "packages/backup/src/timelines/moment.ts",
    tests: TIMELINES,
    name: "moment-end-of-files",
    breaks: "a time after the archive's end gives the last state that it has",
    find: "if (limitMs > reach.completeMs) throw beyond(timeline, reach, untilMs);",
    replace: "",
  },
  {
    file: "packages/backup/src/timelines/moment.ts",
    tests: TIMELINES,
    name: "moment-undone-history",
    breaks: "a timeline gives the writes that its restore has undone",
    find: "const { index = 0, logTimeMs = 0 } = timeline.parent ?? {};",
    replace: "const { index, logTimeMs } = shared;",
  },
  {
    file: "packages/backup/src/read-back/read-back.ts",
    tests: TIMELINES,
    name: "status-unread-segments",
    breaks: "the status calls a time restorable because its segments are listed",
    find: "log?.isSound(each) === true && !isBlocked(each)",
    replace: "!isBlocked(each)",
  },
];
