/** Asks all members when the certificates of their listeners expire. */
import type { ClusterClient } from "@strongroom/cluster";
import type { ListenerReport } from "@strongroom/core";
import { fromUtf8, type MetricsSnapshot, utf8 } from "@strongroom/runtime";
import { certificatesIn } from "./certificate-metrics.ts";

export interface ListenerSurveyParts {
  readonly cluster: Pick<ClusterClient, "call" | "serve" | "status">;
  /** Only the main thread knows the certificates after a reload, and reports them with its metrics. */
  readonly allMetrics: () => Promise<readonly MetricsSnapshot[]>;
}

const METHOD = "member.listener-certificates";
const TIMEOUT_MS = 2_000;

/** Answers the other members, and returns the function that asks them. */
export function serveListenerSurvey({
  cluster,
  allMetrics,
}: ListenerSurveyParts): () => Promise<readonly ListenerReport[]> {
  const own = async (): Promise<ListenerReport["certificates"]> => certificatesIn(await allMetrics());
  // A caller without a node id is not a member yet.
  cluster.serve(METHOD, async (_payload, { nodeId }) => utf8(JSON.stringify(nodeId === undefined ? [] : await own())));
  const ask = (nodeId: number): Promise<ListenerReport["certificates"]> =>
    cluster.call(nodeId, METHOD, new Uint8Array(0), { timeoutMs: TIMEOUT_MS }).then(
      (reply) => JSON.parse(fromUtf8(reply)) as ListenerReport["certificates"],
      () => undefined,
    );
  return async () => {
    const { nodeId: self, members } = await cluster.status();
    return Promise.all(
      members.map(async ({ nodeId, name }) => ({
        member: name || String(nodeId),
        certificates: await (nodeId === self ? own() : ask(nodeId)),
      })),
    );
  };
}
