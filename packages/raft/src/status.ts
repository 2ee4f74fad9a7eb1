/** The status of a node, for operators, membership managers and tests. */

import type { ConfState, HardState, Index, NodeId } from "./entry.ts";
import type { SoftState } from "./ready.ts";
import type { ProgressStatus } from "./tracker/progress.ts";

/** Plain fields, no maps: cheap enough for every turn. */
export interface BasicStatus extends HardState, SoftState {
  readonly id: NodeId;
  readonly applied: Index;
  readonly lastIndex: Index;
  /** The node to which this leader is transferring leadership, or 0. */
  readonly leaderTransferee: NodeId;
  /** True if an entry of the present term is committed: only then does a leader know what is committed (Raft §8). */
  readonly committedInTerm: boolean;
}

/** A copy that does not change with the node. `progress` is empty unless the node leads; its keys ascend. */
export interface Status extends BasicStatus {
  readonly conf: ConfState;
  readonly progress: ReadonlyMap<NodeId, ProgressStatus>;
}
