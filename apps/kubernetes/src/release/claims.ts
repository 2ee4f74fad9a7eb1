/** Deletes the data claim of a pod. */
import { statusOf } from "../cluster/errors.ts";
import { PODS } from "../cluster/objects.ts";
import type { Release } from "./release.ts";
import { CLAIMS, type LivePod, whyNotRunning } from "./workloads.ts";

/** A kubelet that has not confirmed the end of a pod this long after its grace period is taken to be gone. */
const OVERDUE_MS = 15_000;

/**
 * Deletes the claim and the pod. If the StatefulSet still wants the pod, this resolves when a new claim is bound. The caller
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
    if (claim !== undefined && claim.metadata.uid !== old?.uid) {
      const reason = whyNotRunning(live) ?? claim.status?.phase;
      return claim.status?.phase === "Bound" ? undefined : `a volume for the new claim of ${pod}: ${reason}`;
    }
    // A pod that was created while the old claim still existed would wait for it forever.
    if (live !== undefined) await deletePod(release, live, { mayForce: true });
    return claim === undefined ? `a new claim of ${pod}` : `the deletion of the claim ${claim.metadata.name}`;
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
  await api.delete(PODS, { namespace, name, uid, ...(isOverdue && { gracePeriodSeconds: 0 }) }).catch((error) => {
    // Another pod has the name by now.
    if (statusOf(error) !== 409) throw error;
  });
}
