/** The parts of pods, claims and StatefulSets that the operator's commands read. */
import { type KubeObject, type Resource, resourceOf, type TextMap } from "../cluster/objects.ts";
import type { Container, Volume } from "../injector/pod.ts";

export const STATEFUL_SETS: Resource = resourceOf("apps/v1", "StatefulSet");
export const CLAIMS: Resource = resourceOf("v1", "PersistentVolumeClaim");

export interface PodSpec {
  readonly containers: readonly PodContainer[];
  readonly initContainers?: readonly PodContainer[];
  readonly volumes?: readonly (Volume & {
    readonly secret?: { readonly secretName: string };
    readonly projected?: { readonly sources?: readonly { readonly secret?: { readonly name: string } }[] };
  })[];
  readonly [setting: string]: unknown;
}

export interface PodContainer extends Container {
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly [setting: string]: unknown;
}

export interface LivePod extends KubeObject {
  readonly spec: PodSpec;
  readonly status?: {
    readonly phase?: string;
    readonly conditions?: readonly Condition[];
    readonly containerStatuses?: readonly ContainerStatus[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
  };
}

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly message?: string;
}

interface ContainerStatus {
  readonly name: string;
  readonly state?: {
    readonly running?: object;
    readonly terminated?: { readonly exitCode: number };
    readonly waiting?: { readonly reason?: string };
  };
}

interface ClaimSpec {
  readonly accessModes?: readonly string[];
  readonly storageClassName?: string;
  readonly resources: { readonly requests: { readonly storage: string } };
}

export interface Claim extends KubeObject {
  readonly spec?: ClaimSpec;
  readonly status?: {
    readonly phase?: string;
    readonly capacity?: { readonly storage?: string };
    readonly conditions?: readonly Condition[];
  };
}

export interface ClaimTemplate extends Omit<KubeObject, "metadata"> {
  readonly metadata: { readonly name: string; readonly annotations?: TextMap };
  readonly spec: ClaimSpec;
}

export interface StatefulSet extends KubeObject {
  readonly spec: {
    readonly replicas: number;
    readonly template: { readonly spec: PodSpec };
    readonly volumeClaimTemplates?: readonly ClaimTemplate[];
  };
  readonly status: {
    readonly observedGeneration?: number;
    readonly updateRevision?: string;
    readonly readyReplicas?: number;
  };
}

/** True if the pod was created from an earlier template than the one that Kubernetes has last noticed. */
export function isOutdated({ metadata }: LivePod, { status }: StatefulSet): boolean {
  return status.updateRevision !== undefined && metadata.labels?.["controller-revision-hash"] !== status.updateRevision;
}

export function isReady(pod: LivePod | undefined): boolean {
  const isTrue = pod?.status?.conditions?.some(({ type, status }) => type === "Ready" && status === "True");
  return isTrue === true && pod?.metadata.deletionTimestamp === undefined;
}

/** Returns the reason why a container of the pod does not run, or undefined if it does. */
export function whyNotRunning(pod: LivePod | undefined, container = "strongroom"): string | undefined {
  if (pod === undefined) return "it does not exist";
  if (pod.metadata.deletionTimestamp !== undefined) return "it is being deleted";
  const { conditions = [], containerStatuses = [], initContainerStatuses = [], phase = "Pending" } = pod.status ?? {};
  const { state } = [...containerStatuses, ...initContainerStatuses].find(({ name }) => name === container) ?? {};
  if (state?.running !== undefined) return undefined;
  const unscheduled = conditions.find(({ type, status }) => type === "PodScheduled" && status === "False");
  // Until the init containers have ended, the others only say "PodInitializing".
  const initReason = initContainerStatuses.find((one) => one.state?.waiting)?.state?.waiting?.reason;
  if (unscheduled?.message !== undefined) return unscheduled.message;
  // Only the pod's events say what keeps its first container from starting.
  if (initReason === "PodInitializing") {
    const { namespace, name } = pod.metadata;
    return `it waits for a volume, its network or its image; see kubectl -n ${namespace} describe pod ${name}`;
  }
  return initReason ?? state?.waiting?.reason ?? phase;
}
