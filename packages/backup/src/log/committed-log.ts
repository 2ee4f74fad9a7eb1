/** What the archive needs of a node: its committed entries, and its keys. */
import type { Signature, Signer } from "../timelines/signed-file.ts";
import type { LogPosition } from "./log-position.ts";
import type { LogEntry } from "./segment.ts";

export interface CommittedEntries {
  /** The node has the entries above this index. */
  readonly keptAfter: number;
  readonly applied: LogPosition;
  /** Empty if the node has applied no later entry, or no longer has the first. */
  readonly entries: readonly LogEntry[];
}

export interface CommittedLog extends Signer {
  /** The applied entries after `index` that fit into `maxBytes`, but at least one unless that is 0. */
  read(index: number, maxBytes: number): Promise<CommittedEntries>;
  /** The position after `entries`, which follow `position`. */
  positionAfter(position: LogPosition, entries: readonly LogEntry[]): LogPosition;
  /** True if this keyring has signed. Throws if the node is sealed. */
  verify(signature: Signature): boolean;
}
