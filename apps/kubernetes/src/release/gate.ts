/** Lets a recovery work on a release of the charts up to 0.5.0, whose pods have no init container to wait in. */
import { deletePod, endPod } from "./claims.ts";
import { ADDED_GATE, GATE, type Release } from "./release.ts";
import { type PodSpec, STATEFUL_SETS } from "./workloads.ts";

const SCRIPT = `process.on("SIGTERM", () => process.exit(1));
if ((process.env.ONLY_POD ?? process.env.POD_NAME) !== process.env.POD_NAME) setInterval(() => {}, 1e6);`;
const EARLIER_NOTE = "strongroom.io/recovery";

export function hasGate({ initContainers = [] }: PodSpec): boolean {
  return initContainers.some(({ name }) => name === GATE);
}

/**
 * Adds the init container to an earlier chart's StatefulSet, and ends all pods without one. That chart renders no init
 * containers, so its syncs leave it alone, and a later chart takes it over. The pods in `lost` may be removed by force.
 */
export async function ensureGate(release: Release, lost: readonly string[]): Promise<void> {
  if (release.hasEarlierChart) {
    const others = release.template.initContainers?.filter(({ name }) => name !== GATE) ?? [];
    const spec = { template: { spec: { initContainers: [gateOf(release), ...others] } } };
    await release.change(STATEFUL_SETS, release.named(release.name), { spec });
  }
  // Until its last old pod has gone, a StatefulSet may make new pods from the old template.
  await release.until(async () => {
    const { metadata, status } = await release.statefulSet();
    if ((status.observedGeneration ?? 0) < (metadata.generation ?? 0)) return "Kubernetes to notice the StatefulSet";
    const left: string[] = [];
    for (const name of (await release.claims()).keys()) {
      const pod = await release.pod(name);
      if (pod === undefined || hasGate(pod.spec)) continue;
      await deletePod(release, pod, { mayForce: lost.includes(name) });
      left.push(name);
    }
    return left.length === 0 ? undefined : `${left.join(", ")} to stop. If a pod's machine is lost, add -lost=POD.`;
  });
}

/** Starts all pods again after the command of 0.5.0, which has stopped them, and has worked in pods of its own. */
export async function endEarlierStop(release: Release, replicas: number): Promise<void> {
  if ((await release.statefulSet()).metadata.annotations?.[EARLIER_NOTE] === undefined) return;
  for (const pod of release.podNames(replicas)) await endPod(release, `${pod}-offline`, { mayForce: true });
  const patch = { metadata: { annotations: { [EARLIER_NOTE]: null } }, spec: { replicas, ordinals: null } };
  await release.change(STATEFUL_SETS, release.named(release.name), patch);
}

function gateOf({ name, template }: Release): object {
  const { image, imagePullPolicy, securityContext, resources, volumeMounts } = template.containers[0] ?? { name };
  return {
    name: GATE,
    image,
    imagePullPolicy,
    securityContext,
    resources,
    command: ["node", "-e", SCRIPT, ADDED_GATE],
    env: [
      { name: "POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } },
      { name: "ONLY_POD", valueFrom: { secretKeyRef: { name: `${name}-state`, key: "only-pod", optional: true } } },
    ],
    volumeMounts: volumeMounts?.filter((mount) => ["data", "tmp", "audit"].includes(mount.name)),
  };
}
