/** Mutants of the replay of an archived log. Each restores a state that the cluster never had. */

import type { Mutant } from "./mutant.ts";

const replay = {
  file: "packages/cluster/src/offline/replay.ts",
  tests: ["test/quick/simulation/archive.test.ts"],
} as const;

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
];
