/**
 * Keeps the CA of running agents current. It is in an annotation of the pod, which the kubelet writes to a file that the
 * agent follows. Two labels let the injector find the pods that have another CA than its own.
 */
import { createHash } from "node:crypto";
import { asError, sleep } from "@strongroom/runtime";
import { statusOf } from "../cluster/errors.ts";
import type { KubeApi } from "../cluster/kube-api.ts";
import { PODS, type TextMap } from "../cluster/objects.ts";
import type { Program } from "../cluster/program.ts";

export const CA_ANNOTATION = "strongroom.io/ca";
export const CA_FILE = "ca.crt";

interface TrustParts extends Pick<Program, "clock" | "timers" | "logger" | "stop"> {
  readonly api: Pick<KubeApi, "pages" | "patch">;
  readonly injector: string;
  /** Returns the present CA in PEM, or undefined if the injector has none. */
  readonly readCa: () => string | undefined;
}

const LABELS = { injector: "strongroom.io/ca-from", ca: "strongroom.io/ca-digest" } as const;
const ROUND_MS = 2000;
/** Other replicas may admit pods with the former CA for a while, so the passes thin out gradually. */
const PAUSE_MS = { first: 5000, longest: 600_000 } as const;

export function trustMetadata(injector: string, caCert: string): Record<"labels" | "annotations", TextMap> {
  return {
    labels: { [LABELS.injector]: digestOf(injector), [LABELS.ca]: digestOf(caCert) },
    annotations: { [CA_ANNOTATION]: caCert },
  };
}

/** Runs until `stop` aborts. Never rejects. */
export async function passTrustOn(parts: TrustParts): Promise<void> {
  const { clock, timers, logger, stop, readCa } = parts;
  let [passed, reported] = ["", ""];
  let [dueMs, pauseMs] = [0, 0];
  for (; !stop.aborted; await sleep(timers, ROUND_MS, stop)) {
    try {
      const caCert = readCa();
      if (caCert === undefined) return;
      if (caCert === passed && clock.monotonicMs() < dueMs) continue;
      pauseMs = caCert === passed ? Math.min(2 * pauseMs, PAUSE_MS.longest) : PAUSE_MS.first;
      [passed, dueMs] = [caCert, clock.monotonicMs() + pauseMs];
      const pods = await updatePods(parts, caCert);
      if (pods > 0) logger.info("gave running agents the present CA", { pods });
      reported = "";
    } catch (thrown) {
      const error = asError(thrown);
      if (error.message !== reported) logger.warn("cannot keep the CA of running agents current", { error });
      reported = error.message;
    }
  }
}

/** Returns the number of changed pods. A pod that refuses the change holds up no other. */
async function updatePods({ api, injector, stop }: TrustParts, caCert: string): Promise<number> {
  const labelSelector = `${LABELS.injector}=${digestOf(injector)},${LABELS.ca}!=${digestOf(caCert)}`;
  const change = { metadata: trustMetadata(injector, caCert) };
  let [changed, failure]: [number, Error | undefined] = [0, undefined];
  for await (const { items } of api.pages(PODS, { labelSelector, metadataOnly: true })) {
    for (const { metadata } of items) {
      if (stop.aborted) return changed;
      try {
        await api.patch(PODS, { namespace: metadata.namespace, name: metadata.name }, change);
        changed++;
      } catch (error) {
        if (statusOf(error) !== 404) failure ??= asError(error);
      }
    }
  }
  if (failure !== undefined) throw failure;
  return changed;
}

function digestOf(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 16);
}
