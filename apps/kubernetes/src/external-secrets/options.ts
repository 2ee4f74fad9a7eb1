export interface SyncOptions {
  /** Names the Lease and the saved state. Replicas with the same name stand in for each other. */
  readonly name: string;
  /** The `spec.controller` of the stores that are served; "" for those without one. */
  readonly controllerClass: string;
  /** The servers that stores may name. An empty list allows all. */
  readonly allowedAddresses: readonly string[];
  /** How long a replaced credential stays valid after its Secret has changed. */
  readonly overlapMs: number;
}
