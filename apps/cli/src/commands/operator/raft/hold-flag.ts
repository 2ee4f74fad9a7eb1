import type { FlagsOf } from "../../../input/flags.ts";

/** The guides of 0.7.0 told operators to pass it. */
export const HOLD_FLAG: FlagsOf<"hold", "switch"> = {
  hold: {
    kind: "switch",
    hasNoEffect: true,
    help: "Has no effect: the new cluster is always on hold until `operator raft hold release`.",
  },
};
