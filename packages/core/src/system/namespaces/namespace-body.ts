/** Shared by the namespace endpoints: the format of a namespace, and the text for a missing one. */
import type { Namespace } from "../../common/namespace.ts";
import type { NamespaceDetails } from "../../namespaces/namespace-store.ts";
import type { JsonMembers } from "../../request/request.ts";

export const NO_SUCH_NAMESPACE = "requested namespace does not exist";

export function namespaceBody({ id, path, lockHash, closing }: Namespace, details: NamespaceDetails): JsonMembers {
  return {
    custom_metadata: new Map(Object.entries(details.customMetadata)),
    id,
    locked: lockHash !== "",
    path,
    tainted: closing,
    uuid: details.uuid,
  };
}
