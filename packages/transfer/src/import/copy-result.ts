/** What a caller asks of one copy, and what becomes of the object. */
import type { Body } from "./kind.ts";

/** `default`: there is nothing to copy. `withheld`: it could move, but would grant more than at the source. */
export type State = "default" | "different" | "equal" | "failed" | "left out" | "withheld";

export interface Result {
  readonly state: State;
  readonly reason?: string;
  /** Something that the operator should know, and that is no gap. */
  readonly note?: string;
  /** Fields with a value that the destination does not have. */
  readonly lost?: readonly string[];
  /** It lacks references to objects that are not at the destination. */
  readonly partial?: boolean;
  /** In a complete move, for an object with secrets that no read shows: true if they are here, or the reason why not. */
  readonly joined?: string | true;
}

export interface CopyOptions {
  /** Replaces settings of the source. A later run takes it back. */
  readonly override?: Body | undefined;
  /** Changes an earlier copy without `-replace`. */
  readonly force?: boolean;
  /** The reason for which the object must not be written. */
  readonly withhold?: string | undefined;
}
