/** What external-secrets leaves behind: the Secrets that it has written, and its finalizer. */
import { statusOf } from "../cluster/errors.ts";
import type { KubeObject, KubeSecret, Resource } from "../cluster/objects.ts";
import type { Term } from "../cluster/reconciler.ts";

const FINALIZER = "externalsecrets.external-secrets.io/externalsecret-cleanup";

/**
 * Lets the deletion of an ExternalSecret finish without external-secrets. The garbage collector then deletes the Secret
 * that the object owns. Removing the finalizer earlier would be futile while external-secrets runs and adds it again.
 */
export async function removeFinalizer({ api, events }: Term, resource: Resource, object: KubeObject): Promise<void> {
  const { name, namespace, resourceVersion, finalizers = [] } = object.metadata;
  if (!finalizers.includes(FINALIZER)) return;
  // The patch replaces the whole list, so it must fail if another controller has changed that meanwhile.
  const metadata = { resourceVersion, finalizers: finalizers.filter((one) => one !== FINALIZER) };
  try {
    await api.patch(resource, { name, namespace }, { metadata });
  } catch (error) {
    if (statusOf(error) === 404) return;
    if (statusOf(error) === 403) {
      const message = `the controller needs patch on externalsecrets to remove the finalizer ${FINALIZER}`;
      events.record(object, { type: "Warning", reason: "FinalizerKept", message });
      return;
    }
    throw error;
  }
}

/** Older releases set only the annotation. */
export function isLeftBehind({ metadata: { labels, annotations } }: KubeSecret): boolean {
  return (
    labels?.["reconcile.external-secrets.io/managed"] === "true" ||
    annotations?.["reconcile.external-secrets.io/data-hash"] !== undefined
  );
}

/** An orphan has no owner reference, but the manager of its fields is named after its ExternalSecret. */
export function wasWrittenFor(owner: KubeObject, { metadata }: KubeSecret): boolean {
  const { managedFields = [] } = metadata as { managedFields?: readonly { readonly manager?: string }[] };
  return managedFields.some(({ manager }) => manager === `externalsecrets.external-secrets.io/${owner.metadata.name}`);
}
