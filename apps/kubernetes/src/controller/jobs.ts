/** Puts together the jobs that use stores. */
import { SetupError } from "../cluster/errors.ts";
import type { Reconciler } from "../cluster/reconciler.ts";
import { ClusterExternalSecrets } from "../cluster-external-secrets/reconciler.ts";
import { externalSecrets } from "../external-secrets/external-secrets.ts";
import type { JobFactory } from "../external-secrets/job.ts";
import type { SyncOptions } from "../external-secrets/options.ts";
import { PushSecrets } from "../push-secrets/reconciler.ts";
import { type ServedKinds, Unanswered } from "./unanswered.ts";

export interface JobOptions extends SyncOptions, ServedKinds {
  readonly watchNamespace?: string | undefined;
}

/** Throws `SetupError` for invalid options. */
export function storeJobs(options: JobOptions): Reconciler {
  if (options.clusterExternalSecrets && options.watchNamespace !== undefined) {
    throw new SetupError("-cluster-external-secrets needs all namespaces, so it does not work with -watch-namespace");
  }
  const jobs: JobFactory[] = [(shared) => new Unanswered(shared, options)];
  if (options.clusterExternalSecrets) jobs.push((shared) => new ClusterExternalSecrets(shared));
  if (options.pushSecrets) jobs.push((shared) => new PushSecrets(shared));
  return externalSecrets(options, jobs);
}
