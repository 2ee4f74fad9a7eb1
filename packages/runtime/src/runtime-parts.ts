import type { Clock } from "./clock.ts";
import type { Logger } from "./logger.ts";
import type { Timers } from "./timers.ts";

/** The parts of the outside world that most long-lived objects take by constructor. */
export interface RuntimeParts {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
}
