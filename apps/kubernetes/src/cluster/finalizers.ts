/** Adds and removes the finalizers of an object. */
import { statusOf } from "./errors.ts";
import type { KubeObject, Resource } from "./objects.ts";
import type { Term } from "./reconciler.ts";

/** Lets the deletion of an object finish. A missing permission causes an event. */
export async function removeFinalizer(
  { api, events }: Pick<Term, "api" | "events">,
  resource: Resource,
  object: KubeObject,
  ...unwanted: readonly string[]
): Promise<void> {
  const { finalizers = [] } = object.metadata;
  const others = finalizers.filter((one) => !unwanted.includes(one));
  if (others.length === finalizers.length) return;
  try {
    await setFinalizers(api, resource, object, others);
  } catch (error) {
    if (statusOf(error) === 404) return;
    if (statusOf(error) !== 403) throw error;
    const message = `the controller needs patch on ${resource.plural} to remove the finalizer ${unwanted.join(", ")}`;
    events.record(object, { type: "Warning", reason: "FinalizerKept", message });
  }
}

/** The patch replaces the whole list, so it fails if another controller has changed the object meanwhile. */
export function setFinalizers<Item extends KubeObject>(
  api: Term["api"],
  resource: Resource,
  { metadata: { name, namespace, resourceVersion } }: Item,
  finalizers: readonly string[],
): Promise<Item> {
  return api.patch(resource, { name, namespace }, { metadata: { resourceVersion, finalizers } });
}
