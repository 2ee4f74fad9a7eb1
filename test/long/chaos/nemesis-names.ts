/** The kinds of faults, as named on the command line. */
export const NEMESES = [
  "kill",
  "storm",
  "kill-all",
  "outage",
  "stop",
  "seal",
  "pause",
  "power",
  "power-all",
  "fsync",
  "full-disk",
  "bit-flip",
  "damage-seal",
  "damage-join",
  "clock",
  "cut-one-way",
  "cut",
  "isolate",
  "slow",
  "transfer",
  "members",
] as const;

export type NemesisName = (typeof NEMESES)[number];

/** Faults that need the preloaded library, and so a compiler. */
export const NEEDS_FAULTY_DISK: readonly NemesisName[] = ["power", "power-all", "fsync", "clock"];
/** Faults that need a mount, and so root or a user namespace. */
export const NEEDS_MOUNT: readonly NemesisName[] = ["full-disk"];
