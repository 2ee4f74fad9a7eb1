/** Calls between the workers of all members, for data that must not enter the log. `apps/server` provides them. */
export interface WorkerCalls {
  /** Sets this worker's handler. Only members of the cluster can reach it, but they may be sealed. */
  serve(handler: (payload: Uint8Array) => Promise<Uint8Array>): void;
  /**
   * Calls the workers of a member in turn, and returns the first reply that is not empty. An empty result means that
   * all of them have replied. Otherwise it rejects within a few seconds.
   */
  call(nodeId: number, payload: Uint8Array): Promise<Uint8Array>;
}
