/** The contract between the controller and each of its jobs. */
import type { EventRecorder } from "./events.ts";
import type { InformerParts } from "./informer.ts";
import type { KubeApi } from "./kube-api.ts";
import type { KubeObject } from "./objects.ts";
import type { OwnedSecrets } from "./owned-secrets.ts";
import type { Program } from "./program.ts";

/** What a job has while this replica leads. */
export interface Term extends Omit<Program, "stop" | "setReady">, Pick<InformerParts, "onBlind"> {
  /** Refuses to write while the Lease is in doubt. */
  readonly api: KubeApi;
  readonly events: EventRecorder;
  /** Has already listed its Secrets. */
  readonly secrets: OwnedSecrets;
  /** The controller's own namespace. */
  readonly namespace: string;
  /** The only namespace that is served, if there is such a limit. */
  readonly watchNamespace: string | undefined;
  /** If it has any names, objects in other namespaces are watched but left to another controller. */
  readonly onlyNamespaces?: readonly string[] | undefined;
  /** Is aborted when the term ends. */
  readonly signal: AbortSignal;
}

/** Works until the term's signal is aborted, and resolves when it has stopped. */
export type Reconciler = (term: Term) => Promise<void>;

/** Says why the namespace of an object is not served, or returns undefined if it is. */
export function whyOutside(
  { watchNamespace, onlyNamespaces = [] }: Pick<Term, "watchNamespace" | "onlyNamespaces">,
  { metadata: { namespace } }: KubeObject,
): string | undefined {
  if (watchNamespace !== undefined && namespace !== watchNamespace) return "it is outside -watch-namespace";
  const isListed = namespace === undefined || onlyNamespaces.length === 0 || onlyNamespaces.includes(namespace);
  return isListed ? undefined : "its namespace is not among -only-namespace";
}
