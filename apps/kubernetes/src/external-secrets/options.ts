/** What the controller serves only on request, so that an upgrade takes nothing from another controller. */
export interface OptionalSources {
  readonly passwordGenerator?: boolean | undefined;
  readonly openBaoProvider?: boolean | undefined;
}

export interface SyncOptions extends OptionalSources {
  /** Names the Lease and the saved state. Replicas with the same name stand in for each other. */
  readonly name: string;
  /** The `spec.controller` of the stores that are served; "" for those without one. */
  readonly controllerClass: string;
  /** The servers that stores may name. An empty list allows all. */
  readonly allowedAddresses: readonly string[];
  /** Entries `URL=FILE`. A store that names this server and no CA trusts the one in the file. */
  readonly storeCas?: readonly string[] | undefined;
  /** How long a replaced credential stays valid after its Secret has changed. */
  readonly overlapMs: number;
}
