/** Recognizes the Secrets that external-secrets has written. */
import type { KubeObject, KubeSecret } from "../cluster/objects.ts";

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
