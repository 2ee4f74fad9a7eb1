/**
 * Keeps a sync from deleting what holds data. Claims and pods have the release's labels. So Argo CD takes them for leftovers of
 * its application as soon as their StatefulSet is missing. The chart cannot mark the claims, because their template is immutable.
 */
import { ignoring } from "../cluster/errors.ts";
import { type KubeObject, PODS, type Resource } from "../cluster/objects.ts";
import { pruneGuard } from "../cluster/prune-guard.ts";
import type { Release } from "./release.ts";
import { CLAIMS } from "./workloads.ts";

/** Marks all claims of the release, and frees its notes from any owner, with which they would be deleted. */
export async function protectData(release: Release): Promise<void> {
  for (const claim of await release.api.list(CLAIMS, { namespace: release.namespace, metadataOnly: true })) {
    const [, pod = ""] = /^(?:data|audit)-(.*)/.exec(claim.metadata.name) ?? [];
    if (release.ordinalOf(pod) !== undefined) await protect(release, CLAIMS, claim);
  }
  if ((await release.secret(`${release.name}-state`))?.metadata.ownerReferences?.length) await release.setNotes({});
}

/** Marks the pods that exist, for a time without their StatefulSet. */
export async function protectPods(release: Release): Promise<void> {
  for (const name of await release.wantedPods()) {
    const pod = await release.pod(name);
    if (pod !== undefined) await protect(release, PODS, pod);
  }
}

async function protect(release: Release, resource: Resource, { metadata }: KubeObject): Promise<void> {
  const annotations = pruneGuard(metadata.annotations);
  if (Object.entries(annotations).every(([name, value]) => metadata.annotations?.[name] === value)) return;
  await release.api.patch(resource, release.named(metadata.name), { metadata: { annotations } }).catch(ignoring(404));
}
