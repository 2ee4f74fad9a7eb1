/** The parts of a duty that one worker of each node runs, and that commits commands. */
import type { Logger, Timers } from "@strongroom/runtime";
import type { ReplicatedStore, WaitOptions } from "@strongroom/storage";

export interface DutyParts {
  readonly store: ReplicatedStore;
  /** True if this node has keys to sign a command with. */
  readonly isOpen: () => boolean;
  readonly timers: Timers;
  readonly logger: Logger;
}

const COMMAND_TIMEOUT_MS = 5_000;

export function commandWait({ clock }: ReplicatedStore, signal: AbortSignal): WaitOptions {
  return { deadlineMs: clock.monotonicMs() + COMMAND_TIMEOUT_MS, signal };
}
