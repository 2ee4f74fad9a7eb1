/** Shared by the namespace endpoints: the format of a namespace, and the text for a missing one. */
import type { Namespace } from "@strongroom/core/common";
import type { NamespaceDetails } from "@strongroom/core/namespaces";
import type { JsonMembers } from "@strongroom/core/request";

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
