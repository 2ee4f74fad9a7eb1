/** The contract between the controller and each of its jobs. */
import type { EventRecorder } from "./events.ts";
import type { KubeApi } from "./kube-api.ts";
import type { OwnedSecrets } from "./owned-secrets.ts";
import type { Program } from "./program.ts";

/** What a job has while this replica leads. */
export interface Term extends Omit<Program, "stop" | "setReady"> {
  /** Refuses to write while the Lease is in doubt. */
  readonly api: KubeApi;
  readonly events: EventRecorder;
  /** Has already listed its Secrets. */
  readonly secrets: OwnedSecrets;
  /** The controller's own namespace. */
  readonly namespace: string;
  /** The only namespace that is served, if there is such a limit. */
  readonly watchNamespace: string | undefined;
  /** Is aborted when the term ends. */
  readonly signal: AbortSignal;
}

/** Works until the term's signal is aborted, and resolves when it has stopped. */
export type Reconciler = (term: Term) => Promise<void>;
