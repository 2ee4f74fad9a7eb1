import { StrongroomError } from "@strongroom/runtime";

/** A source or a baseline cannot be read. */
export class LeakScanError extends StrongroomError {
  readonly code = "leak_scan";
}
