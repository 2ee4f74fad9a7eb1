/** `strongroom kubernetes controller`: runs the reconcilers in the replica that holds the Lease. */
import { hostname } from "node:os";
import { StrongroomError, toHex } from "@strongroom/runtime";
import { type Access, type AccessOptions, findAccess } from "../cluster/access.ts";
import { SetupError } from "../cluster/errors.ts";
import { EventRecorder } from "../cluster/events.ts";
import { KubeApi } from "../cluster/kube-api.ts";
import { LeaderElection } from "../cluster/leader-election.ts";
import { OwnedSecrets } from "../cluster/owned-secrets.ts";
import { type Program, type ProgramOptions, runProgram } from "../cluster/program.ts";
import type { Reconciler, Term } from "../cluster/reconciler.ts";
import { type SealingOptions, startSealing } from "../sealed-secrets/sealed-secrets.ts";
import { leaderGauge } from "./controller-metrics.ts";
import { type JobOptions, storeJobs } from "./jobs.ts";

export interface ControllerOptions extends ProgramOptions, AccessOptions, Omit<JobOptions, "sealedSecrets"> {
  /** Holds the Lease and the saved state. Default: the namespace of the pod or of the context. */
  readonly namespace?: string | undefined;
  readonly onlyNamespaces?: readonly string[] | undefined;
  /** The controller serves only SealedSecrets if this is false. */
  readonly externalSecrets?: boolean | undefined;
  readonly leaseSeconds: number;
  /** SealedSecrets are served only with this. */
  readonly sealing?: SealingOptions | undefined;
}

class NotLeaderError extends StrongroomError {
  readonly code = "not_leader";
}

/** Runs until SIGTERM or SIGINT. Throws `SetupError` if it cannot start. */
export function runController(options: ControllerOptions): Promise<void> {
  return runProgram(options, async (program) => {
    if (!/^[a-z0-9][a-z0-9-]{0,62}$/.test(options.name) || options.name.endsWith("-")) {
      throw new SetupError(
        "the controller's name must be a DNS label: at most 63 lower-case letters, digits and hyphens",
      );
    }
    const { externalSecrets = true, watchNamespace, onlyNamespaces } = options;
    const reconcilers = externalSecrets
      ? [storeJobs({ ...options, sealedSecrets: options.sealing !== undefined })]
      : [];
    // A leader that cannot list its objects serves none of them.
    const blind = new Set<object>();
    let hasApiServer = false;
    const report = (): void => program.setReady(hasApiServer && blind.size === 0);
    const onBlind = (informer: object, isBlind: boolean): void => {
      if (isBlind) blind.add(informer);
      else blind.delete(informer);
      report();
    };
    const access = await findAccess(options, program.clock);
    const namespace = options.namespace ?? access.namespace;
    const leader = leaderGauge(program.metrics);
    const election = new LeaderElection({
      ...program,
      api: new KubeApi(access),
      lease: { namespace, name: options.name },
      identity: `${hostname()}_${toHex(program.entropy.bytes(8))}`,
      durationSeconds: options.leaseSeconds,
      onRound(outcome) {
        hasApiServer = outcome !== "unknown";
        report();
        leader.set(election.isHeld ? 1 : 0);
      },
    });
    const setting = { program, access, election, reconcilers, namespace, watchNamespace, onlyNamespaces, onBlind };
    const sealing = options.sealing && (await startSealing(options.sealing, program));
    if (sealing) reconcilers.push(sealing.reconciler);
    try {
      await election.run((signal) => lead(setting, signal).finally(() => blind.clear()), program.stop);
    } finally {
      await sealing?.close();
    }
  });
}

interface Setting extends Pick<Term, "watchNamespace" | "onlyNamespaces" | "onBlind"> {
  readonly program: Program;
  readonly access: Access;
  readonly election: LeaderElection;
  readonly namespace: string;
  readonly reconcilers: readonly Reconciler[];
}

async function lead(setting: Setting, signal: AbortSignal): Promise<void> {
  const { program, access, election, reconcilers, ...scope } = setting;
  let hasEnded = false;
  const api = new KubeApi(access, () => {
    if (hasEnded || !election.isHeld) throw new NotLeaderError("this replica has not renewed its Lease in time");
  });
  const parts = { ...program, ...scope, api };
  const secrets = new OwnedSecrets(parts, scope.watchNamespace);
  await secrets.informer.start(signal);
  if (signal.aborted) return;
  const term = { ...parts, events: new EventRecorder(parts), secrets, signal };
  try {
    await Promise.all(reconcilers.map((reconcile) => reconcile(term)));
  } finally {
    hasEnded = true;
    secrets.repairs.close();
  }
}
