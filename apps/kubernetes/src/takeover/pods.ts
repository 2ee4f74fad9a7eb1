/** Asks the injector what it would do with the next pod of each workload, and with each pod if it were created again. */
import { isRecord } from "@strongroom/cloud/kubernetes";
import { SetupError } from "../cluster/errors.ts";
import { type Resource, resourceOf } from "../cluster/objects.ts";
import { ANNOTATION_PREFIX } from "../injector/annotations.ts";
import { type InjectionSettings, type PatchOperation, patchFor } from "../injector/mutation.ts";
import type { Container, Pod } from "../injector/pod.ts";
import { refused, type Verdict } from "./finding.ts";
import { type Item, memberAt } from "./inventory.ts";

/** Lists the mistakes that would keep the agent from starting with a configuration. */
export type AgentCheck = (config: string) => Promise<readonly string[]>;

/** A ReplicaSet or Job that a workload has created is left out: its pods and its owner are listed. */
export const POD_KINDS: readonly Resource[] = Object.entries({
  v1: ["Pod", "ReplicationController"],
  "apps/v1": ["Deployment", "StatefulSet", "DaemonSet", "ReplicaSet"],
  "batch/v1": ["Job", "CronJob"],
}).flatMap(([apiVersion, kinds]) => kinds.map((kind) => resourceOf(apiVersion, kind)));

const STATUS = `${ANNOTATION_PREFIX}agent-inject-status`;
const AGENT = /^vault-agent(?:-init)?$/;
/** The volumes that Vault's injector or ours adds. */
const AGENT_VOLUME =
  /^(?:home-(?:init|sidecar)|extra-secrets|vault-(?:home|config|injector|tls-secrets|secrets(?:-custom)?(?:-\d+)?))$/;
const ACCOUNT_MOUNT = { name: "kube-api-access", mountPath: "/var/run/secrets/kubernetes.io/serviceaccount" };
const SETTINGS: InjectionSettings = {
  name: "strongroom-injector",
  image: "strongroom",
  server: { address: "https://strongroom:8200", authPath: "auth/kubernetes" },
  assignsUser: false,
};

/** True for a pod or a workload with the injector's label or annotation, whatever its value. */
export function asksForAgent(object: object): boolean {
  const kind = memberAt(object, "kind");
  if ((kind === "ReplicaSet" || kind === "Job") && memberAt(object, "metadata", "ownerReferences")) return false;
  const metadata = memberAt(templateOf(object), "metadata");
  const marks = [
    ["labels", "strongroom.io/inject"],
    ["annotations", `${ANNOTATION_PREFIX}agent-inject`],
  ];
  return marks.some((path) => memberAt(metadata, ...path) !== undefined);
}

/** Returns undefined if the pod asks for no agent. */
export async function checkPod(item: Item, checkAgent: AgentCheck): Promise<Verdict | undefined> {
  const warnings: string[] = [];
  try {
    const pod = beforeInjection(podOf(templateOf(item)));
    const patch = patchFor(pod, SETTINGS, (warning) => warnings.push(warning));
    if (patch === undefined) return undefined;
    const config = configIn(patch);
    const mistakes = config === undefined ? [] : await checkAgent(config);
    if (mistakes.length > 0) throw new SetupError(`the agent would not start: ${mistakes.join("; ")}`);
    if (config === undefined)
      warnings.push("the agent's configuration in the ConfigMap was not checked: use strongroom agent -check");
    const service = pod.metadata?.annotations?.[`${ANNOTATION_PREFIX}service`];
    if (service) warnings.push(`its annotation service sends the agent to ${service}`);
    return { verdict: "served", reason: warnings.join("; ") || undefined };
  } catch (error) {
    return refused(
      error,
      "Correct the annotations of the pod's template, or keep its namespace with Vault's injector.",
    );
  }
}

function templateOf(object: object): unknown {
  if (memberAt(object, "kind") === "Pod") return object;
  return memberAt(object, "spec", "template") ?? memberAt(object, "spec", "jobTemplate", "spec", "template");
}

/** A manifest has not passed the API server's checks. */
function podOf(template: unknown): Pod {
  const containers = memberAt(template, "spec", "containers");
  if (!Array.isArray(containers) || !containers.every(isRecord)) throw new SetupError("the pod has no containers");
  const annotations = Object.entries(memberAt(template, "metadata", "annotations") ?? {});
  const [name] = annotations.find(([, value]) => value !== null && typeof value !== "string") ?? [];
  if (name !== undefined) throw new SetupError(`the annotation ${name} must be a string: put its value in quotes`);
  return template as Pod;
}

/** Returns the pod as the webhook would get it: without an agent, and with the token of its service account. */
function beforeInjection({ metadata = {}, spec }: Pod): Pod {
  const { [STATUS]: status, ...annotations } = metadata.annotations ?? {};
  const isInjected = status !== undefined;
  const isOwn = ({ name }: { readonly name: string }): boolean => !(isInjected && AGENT_VOLUME.test(name));
  const token = memberAt(spec, "automountServiceAccountToken") === false ? [] : [ACCOUNT_MOUNT];
  const own = (containers: readonly Container[] | undefined): Container[] =>
    (containers ?? [])
      .filter(({ name }) => !(isInjected && AGENT.test(name)))
      .map((container) => ({
        ...container,
        volumeMounts: [...(container.volumeMounts ?? []).filter(isOwn), ...token],
      }));
  return {
    metadata: { ...metadata, annotations },
    spec: {
      ...spec,
      containers: own(spec.containers),
      initContainers: own(spec.initContainers),
      volumes: (spec.volumes ?? []).filter(isOwn),
    },
  };
}

function configIn(patch: readonly PatchOperation[]): string | undefined {
  const containers = patch.find(({ path }) => path === "/spec/initContainers")?.value as readonly Container[];
  const variables = containers.find(({ name }) => AGENT.test(name))?.env;
  const value = variables?.find(({ name }) => name === "STRONGROOM_AGENT_CONFIG")?.value;
  return value && Buffer.from(value, "base64").toString();
}
