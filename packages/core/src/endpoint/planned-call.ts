/** What the pipeline offers to the endpoint that plans requests. */
import type { Gate } from "@strongroom/policy";
import type { SentCall } from "./approved-call.ts";

export interface PlannedCall extends SentCall {
  /** Also runs the handler of a write, if its route allows that. Otherwise only the client's rights are checked. */
  readonly rehearses: boolean;
}

/**
 * Returns the gate that would hold a request of the client, and throws the error that would refuse it. `index` is its place
 * among the planned requests. It discards all writes of the transaction.
 */
export type CallPlanner = (call: PlannedCall, index: number) => Promise<Gate | undefined>;
