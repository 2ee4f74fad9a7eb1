/** Restarts the workloads that an ExternalSecret names, as `kubectl rollout restart` does. */
import { ignoring, SetupError } from "../cluster/errors.ts";
import type { KubeApi } from "../cluster/kube-api.ts";
import { type KubeObject, type Resource, resourceOf } from "../cluster/objects.ts";

export interface Workload {
  readonly resource: Resource;
  readonly name: string;
}

export const RESTART_ANNOTATION = "strongroom.io/restart";
/** Creation times have whole seconds, and the objects of one installation may lie on both sides of one. */
const SAME_TIME_MS = 1000;
const KINDS = ["Deployment", "StatefulSet", "DaemonSet"];

/** Parses a list such as `Deployment/web, StatefulSet/db`. Throws `SetupError`. */
export function parseWorkloads(text: string): Workload[] {
  const items = text.split(/[\s,]+/).filter((item) => item !== "");
  return items.map((item) => {
    const [, given = "", name = ""] = /^(\w+)\/([a-z0-9][a-z0-9.-]*)$/.exec(item) ?? [];
    const kind = KINDS.find((known) => known.toLowerCase() === given.toLowerCase());
    if (kind === undefined) {
      throw new SetupError(`${RESTART_ANNOTATION}: "${item}" is not KIND/NAME with one of ${KINDS.join(", ")}`);
    }
    return { resource: resourceOf("apps/v1", kind), name };
  });
}

/** Returns false if the workload does not exist. A second call with the same `time` restarts nothing. */
export async function restartWorkload(
  api: KubeApi,
  { resource, name }: Workload,
  { namespace, time }: { readonly namespace: string | undefined; readonly time: string },
): Promise<boolean> {
  const template = { metadata: { annotations: { "strongroom.io/restarted-at": time } } };
  const patched = await api.patch(resource, { namespace, name }, { spec: { template } }).catch(ignoring(404));
  return patched !== undefined;
}

/** True if the workload was created before `object`. False if it does not exist, or the account may not restart it. */
export async function isOlderThan(api: KubeApi, { resource, name }: Workload, object: KubeObject): Promise<boolean> {
  const createdMs = ({ metadata }: KubeObject): number => Date.parse(metadata.creationTimestamp ?? "");
  // An empty patch returns the workload. Unlike a GET it needs no further permission.
  const found = await api.patch(resource, { namespace: object.metadata.namespace, name }, {}).catch(ignoring(403, 404));
  return found !== undefined && createdMs(found) + SAME_TIME_MS < createdMs(object);
}
