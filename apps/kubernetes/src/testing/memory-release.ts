/** The release `vault` in the namespace `secrets` of an API server in memory. Its waits take no real time. */
import { nodeEntropy, nodeTimers } from "@strongroom/runtime/node";
import { VirtualTime } from "@strongroom/runtime/testing";
import type { Access } from "../cluster/access.ts";
import { Release } from "../release/release.ts";
import { INSTANCE_LABEL, RELEASE_LABEL } from "../release/stateful-sets.ts";
import type { PodSpec } from "../release/workloads.ts";
import { MemoryApi, objectOf } from "./memory-api.ts";

export const RELEASE_LABELS: Readonly<Record<string, string>> = {
  [RELEASE_LABEL]: "vault",
  [INSTANCE_LABEL]: "vault",
};

interface Setting {
  readonly access: Access;
  readonly template: PodSpec;
  /** Runs in each pause of a wait, in place of the kubelet. */
  readonly onPause?: (api: MemoryApi) => void;
}

interface MemoryRelease {
  readonly api: MemoryApi;
  readonly release: Release;
  readonly time: VirtualTime;
  /** The reasons of the waits that were reported. */
  readonly waits: readonly string[];
}

/** The StatefulSet wants two pods, and a wait times out after 30 seconds. */
export async function memoryRelease({ access, template, onPause }: Setting): Promise<MemoryRelease> {
  const spec = { replicas: 2, template: { spec: template } };
  const api = new MemoryApi([
    objectOf("StatefulSet", { namespace: "secrets", name: "vault", labels: RELEASE_LABELS }, { spec }),
  ]);
  const time = new VirtualTime();
  const after = (delayMs: number, callback: () => void): (() => void) => {
    time.advance(delayMs);
    onPause?.(api);
    return nodeTimers.immediate(callback);
  };
  const waits: string[] = [];
  const parts = { access, clock: time, timers: { ...nodeTimers, after }, entropy: nodeEntropy, timeoutMs: 30_000 };
  const release = await Release.find({}, { ...parts, onWait: (reason) => waits.push(reason) }, api);
  return { api, release, time, waits };
}
