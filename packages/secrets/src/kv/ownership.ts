/** What links, webhooks and references share: the evaluation of their delegation, and the owner in their status. */
import {
  type Delegation,
  formatTimestamp,
  type JsonValue,
  type Mandate,
  type RequestContext,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";

/** Standing access that is stopped looks this often whether it may run again. */
export const STOPPED_CHECK_MS = 60_000;

export function mandateIn({ mandateOf }: RequestContext, delegation: Delegation | undefined): Mandate {
  return present(mandateOf, "a request asks for a link or a webhook")(delegation);
}

/** The fields of a status that name the owner. They are empty if there is none. */
export function shownOwner(mandate: Mandate): { readonly [name: string]: JsonValue } {
  const owner = mandate.owner();
  return {
    owner: owner === undefined ? "" : owner.displayName || owner.entityName || owner.entityId,
    owner_accessor: owner?.accessors[0] ?? "",
    owner_entity_id: owner?.entityId ?? "",
    owner_login: owner?.roles[0] ?? owner?.mount ?? "",
    owner_since: owner?.sinceMs === undefined ? "" : formatTimestamp(owner.sinceMs),
  };
}
