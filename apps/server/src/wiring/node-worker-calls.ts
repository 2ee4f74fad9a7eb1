/** Core's calls to all workers of a member, over the control plane. One worker of that member passes a call to each. */
import type { ClusterClient } from "@strongroom/cluster";
import type { WorkerCalls } from "@strongroom/core";
import { asError } from "@strongroom/runtime";

const METHOD = "workers.call";
const NODE_TIMEOUT_MS = 3_000;
/** Shorter, so that a blocked worker leaves time for the others. */
const WORKER_TIMEOUT_MS = 2_000;

interface NodeWorkerCallsParts {
  readonly cluster: Pick<ClusterClient, "call" | "serve">;
  readonly nodeId: number;
  /** The index of this worker, and the number of this node's workers. */
  readonly index: number;
  readonly workers: number;
}

export function nodeWorkerCalls({ cluster, nodeId, index, workers }: NodeWorkerCallsParts): WorkerCalls {
  const callEach = async (payload: Uint8Array): Promise<Uint8Array> => {
    let failure: Error | undefined;
    for (let worker = 0; worker < workers; worker++) {
      try {
        const reply = await cluster.call(nodeId, `${METHOD}.${worker}`, payload, { timeoutMs: WORKER_TIMEOUT_MS });
        if (reply.length > 0) return reply;
      } catch (thrown) {
        failure ??= asError(thrown);
      }
    }
    if (failure !== undefined) throw failure;
    return new Uint8Array(0);
  };
  return {
    serve(handler) {
      cluster.serve(`${METHOD}.${index}`, handler);
      cluster.serve(METHOD, callEach);
    },
    call: (to, payload) => cluster.call(to, METHOD, payload, { timeoutMs: NODE_TIMEOUT_MS }),
  };
}
