/** `strongroom kubernetes controller`: runs the reconcilers in the replica that holds the Lease. */
import { hostname } from "node:os";
import { StrongroomError, toHex } from "@strongroom/runtime";
import { type Access, type AccessOptions, findAccess } from "../cluster/access.ts";
import { EventRecorder } from "../cluster/events.ts";
import { KubeApi } from "../cluster/kube-api.ts";
import { LeaderElection } from "../cluster/leader-election.ts";
import { OwnedSecrets } from "../cluster/owned-secrets.ts";
import { aborted, type Program, type ProgramOptions, runProgram } from "../cluster/program.ts";
import type { Reconciler } from "../cluster/reconciler.ts";
import { leaderGauge } from "./controller-metrics.ts";

export interface ControllerOptions extends ProgramOptions, AccessOptions {
  /** Holds the Lease and the saved state. Default: the namespace of the pod or of the context. */
  readonly namespace?: string | undefined;
  readonly watchNamespace?: string | undefined;
  /** The name of the Lease. Replicas with the same name stand in for each other. */
  readonly name: string;
  readonly leaseSeconds: number;
}

class NotLeaderError extends StrongroomError {
  readonly code = "not_leader";
}

/** Runs until SIGTERM or SIGINT. Throws `SetupError` if it cannot start. */
export function runController(options: ControllerOptions): Promise<void> {
  return runProgram(options, async (program) => {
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
    await election.run((signal) => lead({ program, access, election, namespace, signal }, options), program.stop);
  });
}

interface Leadership {
  readonly program: Program;
  readonly access: Access;
  readonly election: LeaderElection;
  readonly namespace: string;
  readonly signal: AbortSignal;
}

async function lead(leadership: Leadership, options: ControllerOptions): Promise<void> {
  const { program, access, election, namespace, signal } = leadership;
  const { watchNamespace } = options;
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
    await Promise.all([aborted(signal), ...reconcilersOf(options).map((reconcile) => reconcile(term))]);
  } finally {
    hasEnded = true;
  }
}

function reconcilersOf(_options: ControllerOptions): Reconciler[] {
  return [];
}
