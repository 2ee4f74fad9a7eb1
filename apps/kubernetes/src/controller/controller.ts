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
import type { Reconciler } from "../cluster/reconciler.ts";
import { externalSecrets } from "../external-secrets/external-secrets.ts";
import type { SyncOptions } from "../external-secrets/options.ts";
import { type SealingOptions, startSealing } from "../sealed-secrets/sealed-secrets.ts";
import { leaderGauge } from "./controller-metrics.ts";

export interface ControllerOptions extends ProgramOptions, AccessOptions, SyncOptions {
  /** Holds the Lease and the saved state. Default: the namespace of the pod or of the context. */
  readonly namespace?: string | undefined;
  readonly watchNamespace?: string | undefined;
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
    const reconcilers = [externalSecrets(options)];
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
        program.setReady(outcome !== "unknown");
        leader.set(election.isHeld ? 1 : 0);
      },
    });
    const setting = { program, access, election, reconcilers, namespace, watchNamespace: options.watchNamespace };
    const sealing = options.sealing && (await startSealing(options.sealing, program));
    if (sealing) reconcilers.push(sealing.reconciler);
    try {
      await election.run((signal) => lead(setting, signal), program.stop);
    } finally {
      await sealing?.close();
    }
  });
}

interface Setting {
  readonly program: Program;
  readonly access: Access;
  readonly election: LeaderElection;
  readonly namespace: string;
  readonly watchNamespace: string | undefined;
  readonly reconcilers: readonly Reconciler[];
}

async function lead(setting: Setting, signal: AbortSignal): Promise<void> {
  const { program, access, election, reconcilers, namespace, watchNamespace } = setting;
  let hasEnded = false;
  const api = new KubeApi(access, () => {
    if (hasEnded || !election.isHeld) throw new NotLeaderError("this replica has not renewed its Lease in time");
  });
  const parts = { ...program, api };
  const secrets = new OwnedSecrets(parts, watchNamespace);
  await secrets.informer.start(signal);
  if (signal.aborted) return;
  const term = { ...parts, events: new EventRecorder(parts), secrets, namespace, watchNamespace, signal };
  try {
    await Promise.all(reconcilers.map((reconcile) => reconcile(term)));
  } finally {
    hasEnded = true;
  }
}
