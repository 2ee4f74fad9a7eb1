/** Shows an entry of the trash, and names the client that has deleted it. */
import { inNamespace } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { type Entity, GENERATED_NAME } from "@strongroom/core/identity";
import type { JsonMembers } from "@strongroom/core/request";
import type { Deleter } from "@strongroom/core/trash";
import { formatTimestamp } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { pathInSys } from "../mounts/trashed-mount.ts";
import type { DeletedObject } from "./deleted-object.ts";

type Services = Pick<CoreServices, "identities" | "namespaces">;

export function entryBody(services: Services, tx: Transaction, object: DeletedObject): JsonMembers {
  const { id, noun, paths, by, deletedMs, untilMs, requestId } = object.entry;
  const entity = entityOf(services, tx, by);
  const waits = object.owner === "engine" && object.isMountTrashed;
  return {
    id,
    path: object.path,
    other_paths: paths.slice(1).map((path) => object.mountPath + path),
    kind: noun,
    deleted_by: entity === undefined || GENERATED_NAME.test(entity.name) ? by.displayName : entity.name,
    entity_id: by.entityId,
    deleted_time: formatTimestamp(deletedMs),
    purge_time: formatTimestamp(untilMs),
    request_id: requestId,
    restore_first: waits ? `sys/${pathInSys(object.mountPath)}` : "",
  };
}

function entityOf({ identities, namespaces }: Services, tx: Transaction, by: Deleter): Entity | undefined {
  const home = namespaces.tree(tx, "read").ownerOf(by);
  return home && inNamespace(tx, home, () => identities.entities.surviving(tx, by.entityId));
}
