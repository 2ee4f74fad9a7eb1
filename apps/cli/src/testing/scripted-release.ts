/** A release of three pods in memory, each with a scripted server, for tests of the decisions that the operator's commands make. */

import { join } from "node:path";
import { Release, type StatefulSet } from "@strongroom/kubernetes/release";
import { MemoryApi, objectOf, runScript, servePods } from "@strongroom/kubernetes/testing";
import { temporaryDirectory } from "@strongroom/network/testing";
import { present } from "@strongroom/runtime";
import { nodeEntropy, nodeTimers } from "@strongroom/runtime/node";
import { VirtualTime } from "@strongroom/runtime/testing";
import { onTestFinished } from "vitest";
import { PodCluster } from "../pods/pod-cluster.ts";
import { type Harness, type Routes, startHarness } from "./harness.ts";

export interface ScriptedRelease {
  readonly api: MemoryApi;
  readonly release: Release;
  readonly cluster: PodCluster;
  readonly server: (pod: string) => Harness;
  /** Returns the folder that stands for the data volume of a pod. */
  readonly volume: (pod: string) => string;
  /** Applies a merge patch to a StatefulSet or a claim. */
  readonly patch: (kind: string, name: string, patch: object) => Promise<unknown>;
  /** Returns the names of the objects of a kind that were deleted, in that order. */
  readonly deleted: (kind: string) => string[];
}

const PODS = ["s-0", "s-1", "s-2"];

export const EMPTY: Routes = { "GET /v1/sys/health": [200, { initialized: false }] };
export const SEALED: Routes = { "GET /v1/sys/health": [200, { sealed: true }] };

/** Returns the routes of a pod that serves in a cluster of these voters. The first leads. */
export function serving(voters: readonly string[] = PODS): Routes {
  const servers = voters.map((name, at) => ({ node_id: name, id: name, voter: true, leader: at === 0, online: true }));
  return {
    "GET /v1/sys/health": [200, { sealed: false, ha_connection_healthy: true, cluster_id: "c" }],
    "GET /v1/sys/storage/raft/configuration": [200, { data: { config: { servers } } }],
    "POST /v1/sys/storage/raft/join-token": [200, { data: { token: "t" } }],
    "POST /v1/sys/plan": [200, {}],
  };
}

/** `routes` are those of the pods, in their order. A wait takes no real time, and brings back deleted pods and claims. */
export async function scriptedRelease(routes: readonly Routes[], template: object = {}): Promise<ScriptedRelease> {
  const servers = await Promise.all(routes.map((own) => startHarness(own)));
  onTestFinished(async () => void (await Promise.all(servers.map((server) => server.close()))));
  const server = (pod: string): Harness => present(servers[PODS.indexOf(pod)], "each pod has routes");
  const labels = { "strongroom.io/release": "s" };
  const spec = {
    containers: [],
    initContainers: [{ name: "gate" }],
    volumes: [{ name: "join", secret: { secretName: "s-join" } }],
    ...template,
  };
  const data = Object.fromEntries(PODS.map((pod) => [`${pod}.hcl`, "join_file"]));
  const claimSpec = { resources: { requests: { storage: "10Gi" } } };
  const volumeClaimTemplates = [{ metadata: { name: "data" }, spec: claimSpec }];
  const api = new MemoryApi([
    objectOf(
      "StatefulSet",
      { namespace: "n", name: "s", labels },
      { spec: { replicas: 3, template: { spec }, volumeClaimTemplates } },
    ),
    objectOf("ConfigMap", { namespace: "n", name: "s-config" }, { data }),
  ]);
  const restore = (
    kind: string,
    name: string,
    { revision = "", ...more }: { revision?: string | undefined; spec: object; status: object },
  ) => {
    const labels = { "controller-revision-hash": revision };
    if (!api.objects.some(({ metadata }) => metadata.name === name))
      api.objects.push(objectOf(kind, { namespace: "n", name, uid: `${name}-${api.changes.length}`, labels }, more));
  };
  const restoreAll = (): void => {
    const set = api.objects.find((object) => object.kind === "StatefulSet") as StatefulSet | undefined;
    if (set === undefined) return;
    Object.assign(set, { status: { ...set.status, observedGeneration: 99 } });
    const { template, volumeClaimTemplates: claims = [] } = set.spec;
    const volumes = [...claims.map(({ metadata }) => metadata), ...(template.spec.volumes ?? [])];
    const containerStatuses = [{ name: "strongroom", state: { running: {} } }];
    for (const pod of PODS) {
      restore("Pod", pod, {
        revision: set.status.updateRevision,
        spec: { ...template.spec, volumes },
        status: { containerStatuses, conditions: [{ type: "Ready", status: "True" }] },
      });
      restore("PersistentVolumeClaim", `data-${pod}`, { spec: claimSpec, status: { phase: "Bound" } });
    }
  };
  restoreAll();
  const clock = new VirtualTime();
  const after = (delayMs: number, callback: () => void): (() => void) => {
    clock.advance(delayMs);
    restoreAll();
    return nodeTimers.immediate(callback);
  };
  const root = temporaryDirectory();
  const access = await servePods((stream) =>
    runScript(join(root, stream.url.pathname.split("/").at(-2) ?? ""), stream),
  );
  const timers = { ...nodeTimers, after };
  const release = await Release.find(
    { namespace: "n" },
    { access, clock, timers, entropy: nodeEntropy, timeoutMs: 5000, onWait() {} },
    api,
  );
  release.tunnel = async (pod) => ({
    port: Number(new URL(server(pod).address).port),
    refusal: () => undefined,
    close() {},
  });
  return {
    api,
    release,
    cluster: new PodCluster(release, { caCert: undefined, token: "hvs.test", user: undefined }),
    server,
    patch: (kind, name, patch) =>
      api.patch({ apiVersion: "v1", kind, plural: `${kind.toLowerCase()}s` }, release.named(name), patch),
    volume: (pod) => join(root, pod, "var/lib/strongroom"),
    deleted: (kind) =>
      api.changes.flatMap(({ type, object }) =>
        type === "DELETED" && object.kind === kind ? object.metadata.name : [],
      ),
  };
}
