/** Deletes pods and their data claims. */
import { ignoring } from "../cluster/errors.ts";
import { PODS } from "../cluster/objects.ts";
import type { Release } from "./release.ts";
import { CLAIMS, type LivePod } from "./workloads.ts";

/** A kubelet that has not confirmed the end of a pod this long after its grace period is taken to be gone. */
const OVERDUE_MS = 15_000;

/**
 * Deletes the claim and the pod. If the StatefulSet still wants the pod, this resolves when it has a new claim. The caller
 * must know that the pod is no member, because a pod on a lost machine is removed by force.
 */
export async function discardClaim(release: Release, pod: string): Promise<void> {
  const old = (await release.claim(pod))?.metadata;
  if (old !== undefined) await release.api.delete(CLAIMS, { ...release.named(old.name), uid: old.uid });
  const isWanted = (await release.wantedPods()).includes(pod);
  await release.until(async () => {
    // In this order, a pod is never newer than the view of its claim.
    const live = await release.pod(pod);
    const claim = await release.claim(pod);
    if (claim === undefined && !isWanted) return undefined;
    if (claim !== undefined && claim.metadata.uid !== old?.uid) return undefined;
    // A pod that was created while the old claim still existed would wait for it forever.
    if (live !== undefined) await deletePod(release, live, { mayForce: true });
    return claim === undefined ? `a new claim of ${pod}` : `the deletion of the claim ${claim.metadata.name}`;
  });
}

/** Resolves when the present pod of this name has ended. The StatefulSet then starts another. */
export async function endPod(
  release: Release,
  name: string,
  { mayForce = false, advice = "" }: { readonly mayForce?: boolean; readonly advice?: string } = {},
): Promise<void> {
  const uid = (await release.pod(name))?.metadata.uid;
  await release.until(async () => {
    const pod = await release.pod(name);
    if (pod === undefined || pod.metadata.uid !== uid) return undefined;
    await deletePod(release, pod, { mayForce });
    return `${name} to stop${advice}`;
  });
}

/** Asks for the deletion of this very pod. With `mayForce`, one whose kubelet does not answer is removed. */
export async function deletePod(
  { api, parts }: Release,
  { metadata: { namespace, name, uid, deletionTimestamp } }: LivePod,
  { mayForce }: { readonly mayForce: boolean },
): Promise<void> {
  const isOverdue = parts.clock.wallMs() - Date.parse(deletionTimestamp ?? "") > OVERDUE_MS;
  if (deletionTimestamp !== undefined && !(mayForce && isOverdue)) return;
  // Another pod may have the name by now.
  await api.delete(PODS, { namespace, name, uid, ...(isOverdue && { gracePeriodSeconds: 0 }) }).catch(ignoring(409));
}
