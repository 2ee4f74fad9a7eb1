/** The part of the state machine that a replica uses. */
import type { NodeId, SnapshotMetadata, Term } from "@strongroom/raft";
import type { StateMachine } from "../state/state-machine.ts";

export type AppliedState = Omit<StateMachine, "keyScan" | "digest" | "proposersHash" | "isRegistered">;

/** A snapshot from a peer, complete and durable in a generation of its own. */
export interface ReceivedGeneration {
  readonly from: NodeId;
  /** The sender's term when it decided to send. */
  readonly term: Term;
  readonly metadata: SnapshotMetadata;
  readonly generation: string;
  /** The state machine on the new table. */
  readonly state: AppliedState;
  /** True if its MAC could not be verified here: a node that has been unsealed since does not accept it. */
  readonly unverified?: boolean;
  /** Ids of the removed nodes in the new state. */
  readonly removed: readonly NodeId[];
}
