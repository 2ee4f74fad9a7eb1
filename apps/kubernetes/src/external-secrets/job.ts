/** The contract between the reconciler of ExternalSecrets and the jobs that share its stores and logins. */
import type { Informer } from "../cluster/informer.ts";
import type { Term } from "../cluster/reconciler.ts";
import type { Catalog } from "./catalog.ts";
import type { Connection } from "./connection.ts";
import type { Connections } from "./connections.ts";
import type { Custom } from "./specs.ts";

/** The informers have already listed their objects. */
export interface Shared {
  readonly term: Term;
  readonly catalog: Catalog;
  readonly connections: Connections;
  readonly externalSecrets: Informer<Custom>;
}

export interface Job {
  /** Works until the term ends. */
  run(): Promise<void>;
  /** The logins that must stay open. */
  readonly connections?: readonly Connection[];
  /** False while an object has yet to name its logins. */
  readonly hasRunAll?: boolean;
}

export type JobFactory = (shared: Shared) => Job;
